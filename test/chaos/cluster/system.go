package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/controllers"
	"github.com/relayfleet/relayfleet/hack/demo/stack"
)

const (
	namespace = "chaos"
	// relayRole is who the relays log in as; it must not own their tables.
	relayRole = "chaos_relay"
	lease     = 10 * time.Second
	// patience is far more than anything here takes on a busy machine.
	patience = 5 * time.Minute
	often    = 100 * time.Millisecond
)

// Stage is a cluster of two nodes, the operator, and two fleets under load.
type Stage struct {
	*stage.Stage
	// API is the way to the API server as its administrator.
	API client.Client
	// Owner is the way of the tables' owner to the database.
	Owner  *pgxpool.Pool
	Fleets []*Fleet

	logs *stage.Logs
	// password is that of relayRole.
	password string
	// changes counts those that the operator was asked to take note of.
	changes int64
	// mended is when a strike has done its worst, where that is before its end.
	mended time.Time
}

// Start sets the stage up, and returns when every relay publishes. Close ends the load;
// the cluster stays.
func Start(ctx context.Context, w io.Writer) (*Stage, error) {
	up, err := stage.Up(ctx, w)
	if err != nil {
		return nil, err
	}
	s := &Stage{Stage: up}
	if err := s.furnish(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Stage) furnish(ctx context.Context) error {
	if err := s.cluster(ctx, "join"); err != nil {
		return err
	}
	if err := s.connect(ctx); err != nil {
		return err
	}
	if _, err := s.Kubectl.Run(ctx, "delete", "namespace", namespace, "--ignore-not-found", "--wait"); err != nil {
		return err
	}
	if err := s.furnishDatabase(ctx); err != nil {
		return err
	}
	for _, name := range []string{plain, ordered} {
		fleet, err := s.startFleet(ctx, name)
		if fleet != nil {
			s.Fleets = append(s.Fleets, fleet)
		}
		if err != nil {
			return fmt.Errorf("start fleet %s: %w", name, err)
		}
	}
	return s.awaitRunning(ctx)
}

func (s *Stage) connect(ctx context.Context) error {
	config, err := clientcmd.BuildConfigFromFlags("", s.Kubectl.Kubeconfig)
	if err != nil {
		return fmt.Errorf("read the cluster's kubeconfig: %w", err)
	}
	config.QPS = -1
	config.Timeout = 10 * time.Second
	scheme, err := controllers.NewScheme()
	if err != nil {
		return err
	}
	if s.API, err = client.New(config, client.Options{Scheme: scheme}); err != nil {
		return err
	}
	s.logs = s.ReadLogs(ctx, namespace)
	return nil
}

// furnishDatabase makes an empty database, the relays' role, and the Secrets that lead
// them there.
func (s *Stage) furnishDatabase(ctx context.Context) error {
	database, err := s.FreshDatabase(ctx, namespace)
	if err != nil {
		return err
	}
	if s.Owner, err = pgxpool.New(ctx, database.URL+"&pool_max_conns=16"); err != nil {
		return errors.New("connect to the database: its URL cannot be used") // The cause may show the password.
	}
	if err := s.Database().CreateRole(ctx, relayRole); err != nil {
		return err
	}
	if s.password, err = s.setPassword(ctx); err != nil { // It may have another one from an earlier run.
		return err
	}
	if err := s.Kubectl.Apply(ctx, fmt.Sprintf(namespaceYAML, namespace, database.CA)); err != nil {
		return err
	}
	return s.writeSecret(ctx, s.password)
}

const namespaceYAML = `
apiVersion: v1
kind: Namespace
metadata: {name: %[1]s, labels: {pod-security.kubernetes.io/enforce: restricted}}
---
apiVersion: v1
kind: Secret
metadata: {name: database-ca, namespace: %[1]s}
stringData: {ca.crt: %[2]q}
`

// Close ends the load.
func (s *Stage) Close() error {
	var errs []error
	for _, fleet := range s.Fleets {
		errs = append(errs, fleet.endLoad())
	}
	if s.logs != nil {
		s.logs.Stop()
	}
	if s.Owner != nil {
		s.Owner.Close()
	}
	return errors.Join(errs...)
}

// cluster runs a command of hack/cluster.
func (s *Stage) cluster(ctx context.Context, args ...string) error {
	var said strings.Builder
	if _, err := stage.Cluster(ctx, &said, args...); err != nil {
		return fmt.Errorf("%w: %s", err, said.String())
	}
	return nil
}

// awaitRunning waits until both nodes serve, all relays are ready, and the operator
// takes note of a change.
func (s *Stage) awaitRunning(ctx context.Context) error {
	if err := s.awaitNodes(ctx); err != nil {
		return err
	}
	for _, fleet := range s.Fleets {
		if err := s.awaitWhole(ctx, fleet); err != nil {
			return err
		}
	}
	return s.awaitOperator(ctx)
}

// await asks until ask says yes.
func await(ctx context.Context, what string, ask stage.Ask) error {
	return stage.AwaitEvery(ctx, often, patience, what, ask)
}
