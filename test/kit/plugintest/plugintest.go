// Package plugintest gives the tests of the kubectl plugin a real API server with the CRDs, and
// users and fleets in it. No operator runs: a test writes the status itself.
package plugintest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	apiruntime "k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

var (
	// Admin may do everything, with the built-in kinds, CRDs and Relayfleet's kinds.
	Admin client.Client
	// Config is Admin's connection.
	Config *rest.Config

	environment *envtest.Environment
	// signing protects the serial numbers of envtest's certificate authority.
	signing sync.Mutex
)

// Need starts the API server at its first call, and sets Admin and Config. Kubeconfig and Namespace
// call it. It skips the test as service.Need does.
var Need = service.Shared(start)

// Main is the whole TestMain of a package. It does not return.
func Main(m *testing.M) {
	// A command without --kubeconfig must find neither the developer's cluster nor that of a CI pod.
	if err := errors.Join(os.Setenv("KUBECONFIG", os.DevNull), os.Unsetenv("KUBERNETES_SERVICE_HOST"), os.Unsetenv("KUBERNETES_MASTER")); err != nil {
		panic(err)
	}
	ctrllog.SetLogger(logr.Discard())
	service.Main(m)
}

func start(ctx context.Context) error {
	programs, err := service.KubernetesPrograms(ctx)
	if err != nil {
		return err
	}
	_, thisFile, _, _ := runtime.Caller(0)
	environment = &envtest.Environment{
		// The API server may wait a minute for its connections, and the default is 20 s.
		ControlPlaneStopTimeout:  2 * time.Minute,
		BinaryAssetsDirectory:    programs,
		CRDDirectoryPaths:        []string{filepath.Join(filepath.Dir(thisFile), "../../../config/install/crd")},
		ErrorIfCRDPathMissing:    true,
		UseExistingCluster:       new(false),
		ControlPlaneStartTimeout: 2 * time.Minute,
		CRDInstallOptions:        envtest.CRDInstallOptions{MaxTime: time.Minute},
	}
	Config, err = environment.Start()
	if err != nil {
		return fmt.Errorf("start the API server: %w", err)
	}
	service.AtExit(func(context.Context) error { return environment.Stop() })
	scheme := apiruntime.NewScheme()
	if err := errors.Join(clientgoscheme.AddToScheme(scheme), apiextensionsv1.AddToScheme(scheme), v1beta1.AddToScheme(scheme)); err != nil {
		return err
	}
	Config.QPS = -1
	Admin, err = client.New(Config, client.Options{Scheme: scheme})
	return err
}

// Kubeconfig writes a kubeconfig file for a user. The group system:masters makes an administrator.
func Kubeconfig(t testing.TB, user string, groups ...string) (path string) {
	t.Helper()
	Need(t)
	signing.Lock()
	defer signing.Unlock()
	account, err := environment.AddUser(envtest.User{Name: user, Groups: groups}, nil)
	require.NoError(t, err)
	content, err := account.KubeConfig()
	require.NoError(t, err)
	path = filepath.Join(t.TempDir(), "kubeconfig")
	require.NoError(t, os.WriteFile(path, content, 0o600))
	return path
}

// Namespace creates a namespace. Nothing deletes it, because envtest has no namespace controller.
func Namespace(t testing.TB) string {
	t.Helper()
	Need(t)
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{GenerateName: "test-"}}
	require.NoError(t, Admin.Create(t.Context(), namespace))
	return namespace.Name
}
