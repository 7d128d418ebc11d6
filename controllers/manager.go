package controllers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/namespaces"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/controllers/upgrades"
)

// installNamespace is the namespace of config/install, and the default for a manager outside a pod.
const installNamespace = "relayfleet-system"

// leaderElectionID names the lease that the leader holds.
const leaderElectionID = "relayfleet-controller"

// Options configure the operator.
type Options struct {
	// PollInterval is the time between two polls of a fleet, at least backlog.MinInterval.
	PollInterval time.Duration
	// RelayImage is the relays' image; empty: that of the pod named by Pod.
	RelayImage string
	// RelayPullSecrets name Secrets, in the namespace of each fleet, that all relays pull with.
	RelayPullSecrets []string
	// Pod is the manager's own pod.
	Pod types.NamespacedName
	// OutOfCluster says that the manager connects through a kubeconfig file.
	OutOfCluster bool
	// LeaderElection lets one of several managers work at a time; its lease is
	// in the namespace of Pod.
	LeaderElection bool
	// Namespaces are those to work in; none means all.
	Namespaces []string
	// Limits bound the number and size of fleets.
	Limits Limits
	// Upgrades is how many fleets roll out a new operator version at once, at least 1.
	Upgrades int
	// Workers is the number of concurrent reconciles per controller.
	Workers int
	// ProbeAddress and MetricsAddress are host:port; "0" disables the server. Reading metrics needs permission to GET
	// /metrics.
	ProbeAddress, MetricsAddress string
	// MetricsCertificate is a folder with tls.crt and tls.key for the metrics; empty:
	// a self-signed one.
	MetricsCertificate string

	// Reader asks a relay for its report; nil: over HTTP.
	Reader backlog.Reader
	// Metrics registers the operator's metrics; nil: the registry that the manager serves.
	Metrics prometheus.Registerer
	// SkipNameValidation allows several managers in one process, as tests have.
	SkipNameValidation bool
}

// NewScheme knows every kind that the operator reads or writes.
func NewScheme() (*runtime.Scheme, error) {
	scheme := runtime.NewScheme()
	if err := clientgoscheme.AddToScheme(scheme); err != nil {
		return nil, fmt.Errorf("register Kubernetes kinds: %w", err)
	}
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		return nil, fmt.Errorf("register Relayfleet kinds: %w", err)
	}
	return scheme, nil
}

// NewManager waits for the API server and builds the operator. The caller starts it.
func NewManager(ctx context.Context, config *rest.Config, o Options) (manager.Manager, error) {
	scheme, err := NewScheme()
	if err != nil {
		return nil, err
	}
	config = rest.CopyConfig(config)
	config.UserAgent = resources.FieldOwner
	// API Priority and Fairness limits the load. The client's default of 5 requests a second is too slow for hundreds of
	// fleets.
	config.QPS = -1
	if err := awaitAPIServer(ctx, config, ctrllog.Log); err != nil {
		return nil, err
	}
	m, err := manager.New(config, managerOptions(scheme, o))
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
	return m, errors.Join(addOutboxRelays(ctx, m, o, namespaceOwner, image), addOutboxReplays(m, o, namespaceOwner, image), addUndecodableObjects(ctx, m, o))
}

func managerOptions(scheme *runtime.Scheme, o Options) manager.Options {
	ours := cache.ByObject{Label: labels.SelectorFromSet(labels.Set{resources.LabelManagedBy: resources.FieldOwner})}
	pods := ours
	pods.Transform = stripPod
	return manager.Options{
		Scheme:   scheme,
		NewCache: newTolerantCache,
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
		LeaderElectionID:       leaderElectionID,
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
		Events: newRecorder(m), Log: m.GetLogger().WithName("namespaces"),
	})
	if err := m.Add(namespaceOwner); err != nil {
		return nil, fmt.Errorf("add namespace ownership: %w", err)
	}
	if err := m.AddReadyzCheck("territory", namespaceOwner.Check); err != nil {
		return nil, fmt.Errorf("readiness: %w", err)
	}
	return namespaceOwner, nil
}

func addOutboxRelays(ctx context.Context, m manager.Manager, o Options, namespaceOwner *namespaces.Owner, image relayImage) error {
	if o.Upgrades < 1 {
		return fmt.Errorf("%d upgrades at once: the minimum is 1", o.Upgrades)
	}
	if err := o.Limits.check(); err != nil {
		return err
	}
	poller, err := backlog.New(backlog.Options{
		Client: m.GetClient(), Reader: o.Reader, Interval: o.PollInterval, Log: m.GetLogger().WithName("backlog"),
	})
	if err != nil {
		return err
	}
	if err := m.Add(poller); err != nil {
		return fmt.Errorf("add the poller: %w", err)
	}
	// The poller reads these from the cache, whether or not the controller has
	// begun to watch them.
	for _, object := range []client.Object{&v1alpha1.OutboxRelay{}, &corev1.Pod{}} {
		if _, err := m.GetCache().GetInformer(ctx, object, cache.BlockUntilSynced(false)); err != nil {
			return fmt.Errorf("start the poller's informers: %w", err)
		}
	}
	fleets := newFleetMetrics()
	if err := o.Metrics.Register(fleets); err != nil {
		return fmt.Errorf("register metrics: %w", err)
	}
	r := &OutboxRelayReconciler{
		client:  m.GetClient(),
		applier: &applier{client: m.GetClient(), live: m.GetAPIReader(), applied: map[childID]appliedState{}},
		poller:  poller,
		events:  newRecorder(m),
		states:  newStateStore[relayState](),
		metrics: fleets,
		limits:  o.Limits, namespaceOwner: namespaceOwner,
		upgrades: upgrades.NewQueue(o.Upgrades, fleetsIn(m.GetClient(), namespaceOwner)),
		image:    image, namespace: cmp.Or(o.Pod.Namespace, installNamespace),
		now: time.Now,
	}
	return r.watch(m, o)
}

func addOutboxReplays(m manager.Manager, o Options, namespaceOwner *namespaces.Owner, image relayImage) error {
	r := &OutboxReplayReconciler{
		client:  m.GetClient(),
		applier: &applier{client: m.GetClient(), live: m.GetAPIReader(), applied: map[childID]appliedState{}},
		reader:  o.Reader, polls: make(chan struct{}, max(1, o.Workers/2)),
		events: newRecorder(m),
		states: newStateStore[replayState](),
		image:  image, namespaceOwner: namespaceOwner,
		interval: o.PollInterval, now: time.Now,
	}
	err := builder.ControllerManagedBy(m).
		Named("outboxreplay").
		For(&v1alpha1.OutboxReplay{}, builder.WithPredicates(specChanged())).
		Owns(&batchv1.Job{}).
		WithOptions(controller.Options{
			MaxConcurrentReconciles: o.Workers,
			ReconciliationTimeout:   reconcileTimeout,
			RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](firstBackoff, lastBackoff),
			SkipNameValidation:      &o.SkipNameValidation,
		}).
		Complete(r)
	if err != nil {
		return fmt.Errorf("set up the controller of replays: %w", err)
	}
	return nil
}
