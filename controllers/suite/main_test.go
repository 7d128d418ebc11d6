package suite

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/manager"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// waitTimeout bounds every wait; nothing is expected to take this long.
const waitTimeout = 3 * time.Minute

// Names that installations and stored objects rely on.
const (
	installNamespace   = "relayfleet-system"
	leaderElectionID   = "relayfleet-controller"
	managerContainer   = "manager"
	annotationUpgraded = "outbox.relayfleet.io/upgraded-at"
)

// waitInterval is long, because the polls of a dozen tests would keep the API server busy.
const waitInterval = 250 * time.Millisecond

var (
	// admin acts for users and for the Kubernetes controllers that the suite lacks.
	admin       client.Client
	adminConfig *rest.Config
	// adminKubeconfig is the file by which kubectl acts as admin.
	adminKubeconfig string
	// operator connects as the ServiceAccount of config/install, with only its roles.
	operator *rest.Config
	// etcd is where the API server stores everything.
	etcd string
	// kubectl is the path of that program.
	kubectl string
)

// needAPIServer sets the variables above at its first call. newFixture calls it.
var needAPIServer = service.Shared(startAPIServer)

func TestMain(m *testing.M) {
	// The tests wait for polls most of the time, so many of them fit together.
	flag.Parse()
	if err := flag.Set("test.parallel", "12"); err != nil {
		panic(err)
	}
	ctrllog.SetLogger(logr.FromSlogHandler(slog.NewMultiHandler(
		slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError}), slog.NewJSONHandler(&operatorLog, nil))))
	service.Main(m)
}

func startAPIServer(ctx context.Context) error {
	programs, err := service.KubernetesPrograms(ctx)
	if err != nil {
		return err
	}
	kubectl = filepath.Join(programs, "kubectl")
	environment := &envtest.Environment{
		// The API server may wait a minute for its connections, and the default is 20 s.
		ControlPlaneStopTimeout:  2 * time.Minute,
		BinaryAssetsDirectory:    programs,
		CRDDirectoryPaths:        []string{kinds()[0].definition(), kinds()[1].definition()},
		ErrorIfCRDPathMissing:    true,
		CRDInstallOptions:        envtest.CRDInstallOptions{MaxTime: 2 * time.Minute},
		ControlPlaneStartTimeout: 2 * time.Minute,
	}
	environment.ControlPlane.GetAPIServer().Configure().Append("enable-admission-plugins", "OwnerReferencesPermissionEnforcement")
	config, err := environment.Start()
	if err != nil {
		return fmt.Errorf("start the API server: %w", err)
	}
	service.AtExit(func(context.Context) error { return environment.Stop() })
	dir, err := os.MkdirTemp("", "kubectl")
	if err != nil {
		return err
	}
	service.AtExit(func(context.Context) error { return os.RemoveAll(dir) })
	adminKubeconfig = filepath.Join(dir, "config")
	if err := os.WriteFile(adminKubeconfig, environment.KubeConfig, 0o600); err != nil {
		return err
	}
	scheme, err := manager.NewScheme()
	if err != nil {
		return err
	}
	config.QPS = -1
	adminConfig, etcd = config, environment.ControlPlane.Etcd.URL.String()
	admin, err = client.New(config, client.Options{Scheme: scheme})
	if err != nil {
		return err
	}
	operator, err = installation(ctx, "install")
	return err
}

// installation applies the RBAC objects of a folder of config and returns a connection as its
// ServiceAccount.
func installation(ctx context.Context, folder string) (*rest.Config, error) {
	objects, err := render(ctx, folder)
	if err != nil {
		return nil, err
	}
	account := ""
	for _, object := range objects {
		switch object.GetKind() {
		case "ServiceAccount":
			account = "system:serviceaccount:" + object.GetNamespace() + ":" + object.GetName()
		case "Namespace", "Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding":
			if err := admin.Create(ctx, &object); err != nil && !apierrors.IsAlreadyExists(err) {
				return nil, err
			}
		}
	}
	config := rest.CopyConfig(adminConfig)
	config.Impersonate.UserName = account
	return config, nil
}

// render returns the objects of a folder of config.
func render(ctx context.Context, folder string) (objects []unstructured.Unstructured, err error) {
	kustomize := exec.CommandContext(ctx, kubectl, "kustomize", "../../config/"+folder)
	kustomize.Stderr = os.Stderr
	manifests, err := kustomize.Output()
	if err != nil {
		return nil, fmt.Errorf("render %s: %w", folder, err)
	}
	for document := range strings.SplitSeq(string(manifests), "\n---\n") {
		var object unstructured.Unstructured
		if err := yaml.Unmarshal([]byte(document), &object); err != nil {
			return nil, err
		}
		objects = append(objects, object)
	}
	return objects, nil
}

// fixture is a test's own namespace, with its operators and fake relays.
type fixture struct {
	*testing.T
	namespace string
	relays    *fakeRelays
	// account overrides the connection of its operators.
	account *rest.Config
	// requests are those that its operators have made.
	requests *requests
}

var fixtures atomic.Int32

func newFixture(t *testing.T) *fixture {
	t.Helper()
	return newFixtureIn(t, fmt.Sprintf("test-%d", fixtures.Add(1)))
}

func newFixtureIn(t *testing.T, namespace string) *fixture {
	t.Helper()
	needAPIServer(t)
	f := &fixture{T: t, namespace: namespace, relays: &fakeRelays{}, requests: &requests{writes: map[string]int{}, watches: map[string]string{}}}
	f.relays.reports = map[string]func() (report.Report, error){}
	require.NoError(t, admin.Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: f.namespace}}))
	return f
}

// buildOperator builds an operator without starting it.
func buildOperator(t *testing.T, change func(*manager.Options)) error {
	t.Helper()
	needAPIServer(t)
	options := manager.Options{
		PollInterval: backlog.MinInterval, RelayImage: "relayfleet:test", ProbeAddress: "0", MetricsAddress: "0",
		Metrics: prometheus.NewRegistry(), Upgrades: 1, SkipNameValidation: true,
	}
	change(&options)
	_, err := manager.New(t.Context(), operator, options)
	return err
}

// startOperator runs an operator until the returned function is called, or the
// test ends.
func (f *fixture) startOperator(change ...func(*manager.Options)) (stop func()) {
	f.Helper()
	options := manager.Options{
		PollInterval: backlog.MinInterval, RelayImage: "relayfleet:test", Workers: 2, Namespaces: []string{f.namespace},
		ProbeAddress: "0", MetricsAddress: "0", Reader: f.relays, Metrics: prometheus.NewRegistry(),
		Upgrades: 5, SkipNameValidation: true,
	}
	for _, c := range change {
		c(&options)
	}
	ctx, cancel := context.WithCancel(context.Background())
	config := rest.CopyConfig(cmp.Or(f.account, operator))
	config.Wrap(f.requests.count)
	m, err := manager.New(ctx, config, options)
	require.NoError(f, err)
	ended := make(chan error, 1)
	go func() { ended <- m.Start(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			f.Errorf("the manager ended with %v", err)
		}
	})
	f.Cleanup(stop)
	return stop
}

func (f *fixture) create(o client.Object) {
	f.Helper()
	require.NoError(f, admin.Create(f.Context(), o))
}

func resourceList(memory string) corev1.ResourceList {
	return corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(memory)}
}

func must[T any](data T, err error) T {
	if err != nil {
		panic(err)
	}
	return data
}

// putInEtcd stores an object in the suite's etcd, without admission.
func putInEtcd(t *testing.T, key string, stored []byte) {
	t.Helper()
	request, err := json.Marshal(map[string][]byte{"key": []byte("/registry/" + key), "value": stored})
	require.NoError(t, err)
	response, err := http.Post(etcd+"/v3/kv/put", "application/json", bytes.NewReader(request))
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	require.Equal(t, http.StatusOK, response.StatusCode)
}
