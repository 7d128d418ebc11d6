//go:build !nomanager

package cmd

import (
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"time"

	"github.com/go-logr/logr"
	"github.com/spf13/cobra"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/klog/v2"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/relayfleet/relayfleet/controllers/manager"
)

// Every manager needs access to its own pod, which names the relays' image,
// and the lease of the leader.
//
// +kubebuilder:rbac:groups="",resources=pods,verbs=get,namespace=relayfleet-system
// +kubebuilder:rbac:groups="",resources=events,verbs=create;patch,namespace=relayfleet-system
// +kubebuilder:rbac:groups=coordination.k8s.io,resources=leases,verbs=get;create;update,namespace=relayfleet-system

type managerFlags struct {
	options    manager.Options
	kubeconfig string
	verbose    bool
}

func addManager(root *cobra.Command) { root.AddCommand(newManager()) }

func newManager() *cobra.Command {
	var f managerFlags
	c := &cobra.Command{
		Use:   "manager",
		Short: "Runs the Kubernetes operator",
		Long: `Runs the Kubernetes operator.

The manager runs a fleet of relays for each OutboxRelay. A standard installation starts it in the
relayfleet-manager Deployment.`,
		Example: `  # Serve two namespaces, as one of several managers
  relayfleet manager --leader-elect --namespaces shop,billing`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return runManager(c, f) },
	}
	o := &f.options
	c.Flags().DurationVar(&o.PollInterval, "poll-interval", 15*time.Second, "how often to poll the relays for their status; at least 5s")
	c.Flags().StringVar(&o.RelayImage, "relay-image", "", "the relays' image (default: the manager's own image)")
	c.Flags().StringSliceVar(&o.RelayPullSecrets, "relay-image-pull-secrets", nil,
		"image pull Secrets for all relays; they must exist in every namespace with a fleet")
	c.Flags().BoolVar(&o.LeaderElection, "leader-elect", false, "elect a leader, so that only one of several managers is active")
	c.Flags().StringSliceVar(&o.Namespaces, "namespaces", nil, "the namespaces to serve (default: all)")
	c.Flags().IntVar(&o.Limits.Fleets, "max-relays-per-namespace", 0,
		"the maximum number of fleets to run per namespace, oldest first; 0 means no limit")
	c.Flags().Int32Var(&o.Limits.Replicas, "max-replicas", 0, "the maximum number of relays in any fleet; 0 means no limit")
	c.Flags().BoolVar(&o.Limits.ForbidCloudRoles, "forbid-cloud-roles", false,
		"refuse spec.serviceAccount, identity.azure and identity.google, so that fleets cannot use cloud roles")
	c.Flags().IntVar(&o.Upgrades, "max-upgrades", 5, "how many fleets to update at once after an operator upgrade; at least 1")
	c.Flags().IntVar(&o.Workers, "workers", 8, "how many resources are reconciled at once")
	c.Flags().StringVar(&o.ProbeAddress, "health-probe-bind-address", ":8081", "the address for the health probes; 0 turns them off")
	c.Flags().StringVar(&o.MetricsAddress, "metrics-bind-address", "0",
		"the address for metrics, served over TLS to clients that the API server authorizes; 0 turns them off")
	c.Flags().StringVar(&o.MetricsCertificate, "metrics-cert-dir", "",
		"a folder with tls.crt and tls.key for the metrics (default: a self-signed certificate)")
	c.Flags().StringVar(&f.kubeconfig, "kubeconfig", "",
		"a kubeconfig file for the cluster to serve (default: the cluster that the manager runs in)")
	c.Flags().BoolVar(&f.verbose, "verbose", false, "enable debug logging")
	return c
}

// managerGCPercent is the manager's default for GOGC. Most of its heap is a cache that stays, and
// Go's default lets the heap grow to twice that. With a thousand fleets, the manager would then
// come close to its memory limit.
const managerGCPercent = 50

func runManager(c *cobra.Command, f managerFlags) error {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(managerGCPercent)
	}
	log := newLog(f.verbose)
	ctrllog.SetLogger(logr.FromSlogHandler(log.Handler()))
	klog.SetSlogLogger(log)
	config, err := clusterConfig(f.kubeconfig)
	if err != nil {
		return err
	}
	if err := f.locate(); err != nil {
		return err
	}
	m, err := manager.New(c.Context(), config, f.options)
	if err != nil {
		return err
	}
	log.Info("manager starting", "version", version)
	if err := m.Start(c.Context()); err != nil {
		return fmt.Errorf("run the manager: %w", err)
	}
	log.Info("manager stopped")
	return nil
}

// namespaceFile holds the namespace of a pod's service account.
const namespaceFile = "/var/run/secrets/kubernetes.io/serviceaccount/namespace"

// locate sets the options that say where the manager runs: its pod, its namespace, and whether it
// is outside the cluster. Managers tell each other apart by these.
func (f *managerFlags) locate() error {
	o := &f.options
	o.Pod.Name, o.Pod.Namespace, o.OutOfCluster = os.Getenv("POD_NAME"), os.Getenv("POD_NAMESPACE"), f.kubeconfig != ""
	needsNamespace := o.LeaderElection || !o.OutOfCluster
	if needsNamespace && o.Pod.Namespace == "" {
		namespace, _ := os.ReadFile(namespaceFile) // The file does not exist outside a pod.
		o.Pod.Namespace = string(namespace)
	}
	if o.Pod.Namespace == "" && o.LeaderElection {
		return errors.New("--leader-elect needs the installation's namespace: set POD_NAMESPACE")
	}
	return nil
}

func clusterConfig(kubeconfig string) (*rest.Config, error) {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return nil, fmt.Errorf("find the cluster: %w", err)
	}
	return config, nil
}
