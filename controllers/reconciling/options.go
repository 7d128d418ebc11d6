package reconciling

import (
	"time"

	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/namespaces"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

const (
	firstBackoff = time.Second
	lastBackoff  = 2 * time.Minute
	// reconcileTimeout ends a reconcile that hangs on the API server.
	reconcileTimeout = time.Minute
)

// Options configure both the OutboxRelay and the OutboxReplay controller.
type Options struct {
	// Owner says which namespaces this operator serves.
	Owner *namespaces.Owner
	// Image is the relays' image where the OutboxRelay names none.
	Image resources.Image
	// Reader asks a pod for its report, every PollInterval.
	Reader       backlog.Reader
	PollInterval time.Duration
	// Workers is the number of concurrent reconciles per controller.
	Workers int
	// SkipNameValidation allows several managers in one process.
	SkipNameValidation bool
}

// Controller returns the options for controller-runtime. Each call creates a new rate limiter, so
// controllers do not share their back-off.
func (o Options) Controller() controller.Options {
	return controller.Options{
		MaxConcurrentReconciles: o.Workers,
		ReconciliationTimeout:   reconcileTimeout,
		RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](firstBackoff, lastBackoff),
		SkipNameValidation:      &o.SkipNameValidation,
	}
}
