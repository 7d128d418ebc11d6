package manager

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/discovery"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/namespaces"
	"github.com/relayfleet/relayfleet/controllers/outboxrelay"
	"github.com/relayfleet/relayfleet/controllers/outboxreplay"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// installNamespace is the namespace of config/install, and the default for a manager outside a pod.
const installNamespace = "relayfleet-system"

// Options configure the operator.
type Options struct {
	// PollInterval is the time between two polls of a fleet, at least backlog.MinInterval.
	PollInterval time.Duration
	// RelayImage is the relays' image. Empty means the image of the manager's own pod.
	RelayImage string
	// RelayPullSecrets names image pull Secrets for all relays. They must exist in each fleet's
	// namespace.
	RelayPullSecrets []string
	// Pod is the manager's own pod.
	Pod types.NamespacedName
	// OutOfCluster says that the manager connects through a kubeconfig file.
	OutOfCluster bool
	// LeaderElection lets one of several managers work at a time; its lease is
	// in the namespace of Pod.
	LeaderElection bool
	// Namespaces lists the namespaces to manage. Empty means all.
	Namespaces []string
	// Limits bound the number and size of fleets.
	Limits outboxrelay.Limits
	// Upgrades is how many fleets roll out a new operator version at once, at least 1.
	Upgrades int
	// Workers is the number of concurrent reconciles per controller.
	Workers int
	// ProbeAddress and MetricsAddress are host:port; "0" disables the server. Reading metrics needs
	// permission to GET /metrics.
	ProbeAddress, MetricsAddress string
	// MetricsCertificate is a folder with tls.crt and tls.key for the metrics; empty:
	// a self-signed one.
	MetricsCertificate string

	// Reader asks a relay for its report. The default uses HTTP.
	Reader backlog.Reader
	// Metrics registers the operator's metrics. The default is the registry that the manager
	// serves.
	Metrics prometheus.Registerer
	// SkipNameValidation allows several managers in one process, as tests have.
	SkipNameValidation bool
}

// NewScheme returns a scheme with every kind that the operator reads or writes.
func NewScheme() (*runtime.Scheme, error) {
	scheme := runtime.NewScheme()
	if err := clientgoscheme.AddToScheme(scheme); err != nil {
		return nil, fmt.Errorf("register Kubernetes kinds: %w", err)
	}
	if err := v1beta1.AddToScheme(scheme); err != nil {
		return nil, fmt.Errorf("register Relayfleet kinds: %w", err)
	}
	return scheme, nil
}

// New waits for the API server and builds the operator. The caller starts it.
func New(ctx context.Context, config *rest.Config, o Options) (manager.Manager, error) {
	scheme, err := NewScheme()
	if err != nil {
		return nil, err
	}
	config = rest.CopyConfig(config)
	config.UserAgent = resources.FieldOwner
	// API Priority and Fairness limits the load. The client's default of 5 requests a second is too
	// slow for hundreds of fleets.
	config.QPS = -1
	if err := awaitAPIServer(ctx, config, ctrllog.Log); err != nil {
		return nil, err
	}
	m, err := manager.New(config, managerOptions(ctx, scheme, o))
	if err != nil {
		return nil, fmt.Errorf("create the manager: %w", err)
	}
	if err := m.AddHealthzCheck("ping", healthz.Ping); err != nil {
		return nil, fmt.Errorf("liveness: %w", err)
	}
	if err := m.AddReadyzCheck("cache", cacheSynced(m.GetCache())); err != nil {
		return nil, fmt.Errorf("readiness: %w", err)
	}
	image, err := findRelayImage(ctx, m.GetAPIReader(), o)
	if err != nil {
		return nil, err
	}
	if o.Reader == nil {
		o.Reader = backlog.NewHTTPReader()
	}
	if o.Metrics == nil {
		o.Metrics = metrics.Registry
	}
	namespaceOwner, err := addNamespaceOwner(m, o)
	if err != nil {
		return nil, err
	}
	shared := reconciling.Options{
		Owner: namespaceOwner, Image: image, Reader: o.Reader, PollInterval: o.PollInterval,
		Workers: o.Workers, SkipNameValidation: o.SkipNameValidation,
	}
	fleets := outboxrelay.Options{
		Options: shared, Namespace: cmp.Or(o.Pod.Namespace, installNamespace), Limits: o.Limits, Upgrades: o.Upgrades, Metrics: o.Metrics,
	}
	return m, errors.Join(
		outboxrelay.Add(ctx, m, fleets),
		outboxreplay.Add(m, shared, o.Limits.ForbidCloudRoles),
		children.AddOwnerVersions(m, o.SkipNameValidation),
		addUndecodableObjects(ctx, m, o),
	)
}

func managerOptions(ctx context.Context, scheme *runtime.Scheme, o Options) manager.Options {
	ours := cache.ByObject{Label: labels.SelectorFromSet(labels.Set{resources.LabelManagedBy: resources.FieldOwner})}
	pods := ours
	pods.Transform = stripPod
	return manager.Options{
		Scheme: scheme,
		NewCache: func(config *rest.Config, options cache.Options) (cache.Cache, error) {
			tolerant, err := newTolerantCache(config, options)
			if err != nil {
				return nil, err
			}
			return withLabelIndexes(ctx, tolerant)
		},
		Cache: cache.Options{
			DefaultTransform: cache.TransformStripManagedFields(),
			ByObject: map[client.Object]cache.ByObject{
				&appsv1.Deployment{}: ours, &corev1.ConfigMap{}: ours, &corev1.ServiceAccount{}: ours, &corev1.Pod{}: pods,
				&batchv1.Job{}: ours, &policyv1.PodDisruptionBudget{}: ours, &networkingv1.NetworkPolicy{}: ours,
			},
			// Reading a kind by mistake must not start a watch of the whole cluster.
			ReaderFailOnMissingInformer: true,
			DefaultNamespaces:           cachedNamespaces(o.Namespaces),
		},
		Metrics: metricsserver.Options{
			BindAddress: o.MetricsAddress, CertDir: o.MetricsCertificate,
			SecureServing: true, FilterProvider: newMetricsFilter,
		},
		HealthProbeBindAddress: o.ProbeAddress,
		LeaderElection:         o.LeaderElection,
		LeaderElectionID:       namespaces.LeaderLeaseName,
		// The process ends right after Start, so the lease may be given back.
		LeaderElectionReleaseOnCancel: true,
		LeaderElectionNamespace:       o.Pod.Namespace,
	}
}

func addNamespaceOwner(m manager.Manager, o Options) (*namespaces.Owner, error) {
	holder, err := o.identity()
	if err != nil {
		return nil, err
	}
	namespaceOwner := namespaces.NewOwner(namespaces.Options{
		Client: m.GetClient(), Live: m.GetAPIReader(), Holder: holder, Standalone: !o.isInstalled(), Namespaces: o.Namespaces,
		Events: reconciling.NewRecorder(m), Log: m.GetLogger().WithName("namespaces"),
	})
	if err := m.Add(namespaceOwner); err != nil {
		return nil, fmt.Errorf("add namespace ownership: %w", err)
	}
	if err := m.AddReadyzCheck("territory", namespaceOwner.Check); err != nil {
		return nil, fmt.Errorf("readiness: %w", err)
	}
	return namespaceOwner, nil
}

// awaitAPIServer waits until the API server responds. If the manager exited instead, the kubelet's
// restart back-off would delay it by up to five minutes.
func awaitAPIServer(ctx context.Context, config *rest.Config, log logr.Logger) error {
	config = rest.CopyConfig(config)
	config.Timeout = 5 * time.Second
	server, err := discovery.NewDiscoveryClientForConfig(config)
	if err != nil {
		return fmt.Errorf("find the API server: %w", err)
	}
	lastError := ""
	err = wait.PollUntilContextCancel(ctx, time.Second, true, func(context.Context) (bool, error) {
		_, err := server.ServerVersion()
		refused, isAnswer := errors.AsType[*apierrors.StatusError](err)
		isClientError := isAnswer && refused.ErrStatus.Code < http.StatusInternalServerError
		if err == nil || isClientError {
			return true, nil
		}
		if err.Error() != lastError {
			lastError = err.Error()
			log.Info("waiting for the API server", "error", lastError)
		}
		return false, nil
	})
	if err != nil {
		return fmt.Errorf("wait for the API server: %w", err)
	}
	return nil
}
