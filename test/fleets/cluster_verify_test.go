//go:build verify

package fleets

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/relayfleet/relayfleet/controllers/manager"
)

const (
	nodeName  = "simulated"
	namespace = "fleets"
	// auditPolicy logs the manager's writes.
	auditPolicy = `
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- {level: Metadata, users: [manager], verbs: [create, update, patch, delete]}
- {level: None}
`
)

// cluster is a control plane without containers.
type cluster struct {
	admin client.WithWatch
	// manager is the kubeconfig file of the user that the audit log is about.
	manager string
	// audit is that log.
	audit string
	// token lets its bearer read metrics.
	token string
	dir   string
}

func startCluster(t *testing.T) *cluster {
	t.Helper()
	c := &cluster{dir: t.TempDir()}
	c.audit = filepath.Join(c.dir, "audit.log")
	environment := &envtest.Environment{CRDDirectoryPaths: []string{"../../config/install/crd"}, ErrorIfCRDPathMissing: true}
	environment.ControlPlane.GetAPIServer().Configure().
		Set("audit-policy-file", c.write(t, "policy.yaml", []byte(auditPolicy))).
		Set("audit-log-path", c.audit).
		Set("audit-log-maxsize", "1000").
		// The test's watches do not reconnect, and by default they may end after half an hour.
		Set("min-request-timeout", "7200").
		// With the packaged etcd, this feature ends every watch that names no resource version.
		Set("feature-gates", "WatchList=false").
		Set("advertise-address", "192.0.2.1") // Unused, but cannot be detected without a default route.
	config, err := environment.Start()
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, environment.Stop()) })

	user, err := environment.AddUser(envtest.User{Name: "manager", Groups: []string{"system:masters"}}, &rest.Config{})
	require.NoError(t, err)
	kubeconfig, err := user.KubeConfig()
	require.NoError(t, err)
	c.manager = c.write(t, "manager.kubeconfig", kubeconfig)

	scheme, err := manager.NewScheme()
	require.NoError(t, err)
	config.QPS = -1
	c.admin, err = client.NewWithWatch(config, client.Options{Scheme: scheme})
	require.NoError(t, err)

	admin := c.write(t, "admin.kubeconfig", environment.KubeConfig)
	c.run(t, os.Getenv("KUBE_CONTROLLER_MANAGER"), "--kubeconfig="+admin, "--bind-address=127.0.0.1", "--cert-dir="+c.dir,
		"--leader-elect=false", "--controllers=deployment-controller,replicaset-controller,disruption-controller",
		"--kube-api-qps=1000", "--kube-api-burst=1000")
	c.run(t, os.Getenv("KWOK"), "--kubeconfig="+admin, "--config=testdata/stages.yaml", "--manage-all-nodes")

	require.NoError(t, c.admin.Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}}))
	require.NoError(t, c.admin.Create(t.Context(), &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: nodeName}, Spec: corev1.NodeSpec{PodCIDR: "127.1.0.0/16"},
	}))
	c.token = c.reader(t)
	return c
}

// reader makes an account that may read metrics, and returns a token for it.
func (c *cluster) reader(t *testing.T) string {
	t.Helper()
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "reader"}}
	require.NoError(t, c.admin.Create(t.Context(), account))
	require.NoError(t, c.admin.Create(t.Context(), &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: account.Name},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: namespace, Name: account.Name}},
	}))
	request := &authenticationv1.TokenRequest{}
	require.NoError(t, c.admin.SubResource("token").Create(t.Context(), account, request))
	return request.Status.Token
}

func (c *cluster) write(t *testing.T, name string, data []byte) string {
	t.Helper()
	path := filepath.Join(c.dir, name)
	require.NoError(t, os.WriteFile(path, data, 0o600))
	return path
}

// run starts a program that ends with the test.
func (c *cluster) run(t *testing.T, program string, args ...string) *exec.Cmd {
	t.Helper()
	log, err := os.Create(filepath.Join(c.dir, filepath.Base(program)+".log"))
	require.NoError(t, err)
	ctx, end := context.WithCancel(context.Background())
	command := exec.CommandContext(ctx, program, args...)
	command.Cancel = func() error { return command.Process.Signal(syscall.SIGTERM) }
	command.WaitDelay = 20 * time.Second
	command.Stdout, command.Stderr = log, log
	require.NoError(t, command.Start(), program)
	t.Cleanup(func() {
		end()
		_ = command.Wait() // It was told to end.
		if t.Failed() {
			text, _ := os.ReadFile(log.Name())
			t.Logf("the end of %s:\n%s", log.Name(), text[max(0, len(text)-4000):])
		}
	})
	return command
}

// bind replaces the scheduler, and calls register for every pod that has an address.
func (c *cluster) bind(ctx context.Context, t *testing.T, register func(*corev1.Pod)) {
	t.Helper()
	pods, err := c.admin.Watch(ctx, &corev1.PodList{}, client.InNamespace(namespace))
	require.NoError(t, err)
	go func() {
		for event := range pods.ResultChan() {
			pod, isPod := event.Object.(*corev1.Pod)
			switch {
			case !isPod:
			case pod.Spec.NodeName == "":
				to := &corev1.Binding{Target: corev1.ObjectReference{Kind: "Node", Name: nodeName}}
				if err := c.admin.SubResource("binding").Create(ctx, pod, to); client.IgnoreNotFound(err) != nil && ctx.Err() == nil {
					t.Error(fmt.Errorf("bind %s: %w", pod.Name, err))
				}
			case pod.Status.PodIP != "":
				register(pod)
			}
		}
	}()
}
