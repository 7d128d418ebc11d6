package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

func secretFaults() []Fault {
	return []Fault{
		{Name: "Secret of the database deleted", Inject: deleteSecret},
		{Name: "password of the database rotated", Inject: rotateSecret},
		{Name: "Secret of the database wrong", Inject: corruptSecret},
	}
}

func (s *System) writeSecret(ctx context.Context, password string) error {
	uri, err := url.Parse(s.Database().PodURL(namespace, relayRole))
	if err != nil {
		return errors.New("write the Secret: the database's URL cannot be read") // The cause would show the password.
	}
	uri.User = url.UserPassword(relayRole, password)
	return s.Kubectl.Apply(ctx, fmt.Sprintf(`
apiVersion: v1
kind: Secret
metadata: {name: database, namespace: %s}
stringData: {uri: %q}
`, namespace, uri))
}

// setPassword gives the relays' role a new password, and returns it.
func (s *System) setPassword(ctx context.Context) (string, error) {
	superuser, err := s.Database().Connect(ctx, namespace)
	if err != nil {
		return "", err
	}
	defer superuser.Close(ctx)
	password := rand.Text()
	_, err = superuser.Exec(ctx, "ALTER ROLE "+relayRole+" PASSWORD '"+password+"'")
	return password, err
}

// endSessions lets every relay log in again, and returns how many sessions it has ended.
func (s *System) endSessions(ctx context.Context) (n int, err error) {
	superuser, err := s.Database().Connect(ctx, namespace)
	if err != nil {
		return 0, err
	}
	defer superuser.Close(ctx)
	err = superuser.QueryRow(ctx, "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE usename = $1", relayRole).Scan(&n)
	return n, err
}

// awaitMounted waits until every relay's mounted URI satisfies wanted, and counts the relays. A
// missing file is an empty URI.
func (s *System) awaitMounted(ctx context.Context, what string, wanted func(uri string) bool) (relays int, err error) {
	err = await(ctx, "the relays' volumes show "+what, func(ctx context.Context) (bool, string, error) {
		relays = 0
		for _, f := range s.Fleets {
			pods, err := s.pods(ctx, f)
			if err != nil {
				return false, "", err
			}
			for _, p := range pods {
				uri, err := mountedURI(p)
				if err != nil || !wanted(uri) {
					return false, "pod " + p.Name + " still has the old Secret", err
				}
				relays++
			}
		}
		return true, "", nil
	})
	return relays, err
}

// mountedURI reads the URI from the relay's own file system.
func mountedURI(p corev1.Pod) (string, error) {
	pids, err := processes(p)
	if err != nil {
		return "", err
	}
	if len(pids) == 0 {
		return "", fmt.Errorf("pod %s has no process", p.Name)
	}
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/root/etc/relayfleet/database/uri", pids[0]))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return string(text), err
}

// deleteSecret checks that relays reconnect with their cached credentials.
func deleteSecret(ctx context.Context, s *System) (hits int, err error) {
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "database"}}
	if err := s.API.Delete(ctx, secret); err != nil {
		return 0, err
	}
	hits, err = s.awaitMounted(ctx, "no Secret", func(uri string) bool { return uri == "" })
	if err != nil {
		return 0, err
	}
	if err := s.logInAgain(ctx); err != nil {
		return 0, err
	}
	return hits, s.writeSecret(ctx, s.password)
}

func (s *System) logInAgain(ctx context.Context) error {
	if _, err := s.endSessions(ctx); err != nil {
		return err
	}
	return s.awaitProgress(ctx)
}

// rotateSecret changes the password before the Secret, so logins fail in between.
func rotateSecret(ctx context.Context, s *System) (hits int, err error) {
	s.password, err = s.setPassword(ctx)
	if err != nil {
		return 0, err
	}
	hits, err = s.endSessions(ctx)
	if err != nil {
		return 0, err
	}
	return hits, s.writeSecret(ctx, s.password)
}

// corruptSecret checks that running relays keep the working password, and that a new relay's failed
// login appears in the status.
func corruptSecret(ctx context.Context, s *System) (hits int, err error) {
	const wrong = "Wrong1"
	if err := s.writeSecret(ctx, wrong); err != nil {
		return 0, err
	}
	hits, err = s.awaitMounted(ctx, "the wrong password", func(uri string) bool { return strings.Contains(uri, wrong) })
	if err != nil {
		return 0, err
	}
	if err := s.logInAgain(ctx); err != nil {
		return 0, err
	}
	f := s.Fleets[0]
	pods, err := s.pods(ctx, f)
	if err != nil {
		return 0, err
	}
	if err := s.API.Delete(ctx, &pods[0]); err != nil {
		return 0, err
	}
	err = await(ctx, "the status says that the login is refused", func(ctx context.Context) (bool, string, error) {
		r, err := s.resource(ctx, f)
		c := meta.FindStatusCondition(r.Status.Conditions, v1beta1.ConditionDatabaseReachable)
		return c != nil && c.Reason == "DatabaseAuthenticationFailed", fmt.Sprintf("it says %+v", c), err
	})
	if err != nil {
		return 0, err
	}
	if err := s.awaitProgress(ctx); err != nil {
		return 0, err
	}
	return hits, s.writeSecret(ctx, s.password)
}
