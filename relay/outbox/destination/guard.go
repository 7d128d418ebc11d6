package destination

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// ConfirmEvery bounds how late an owner notices a new table of destinations, or a record that has changed.
const ConfirmEvery = 20 * time.Second

// Guard obeys and keeps the record of one relay's table. It is safe for concurrent use.
type Guard struct {
	db      *postgres.DB
	options settings.Destination
	// own is the record that this fleet wants, without the cluster id and HasPublished, which the relay learns later.
	own record
	// clusterID is nil until the broker has passed a health check.
	clusterID    atomic.Pointer[string]
	hasPublished atomic.Bool

	mu sync.Mutex
	// related are the outbox and the tables that share rows with it.
	related []outbox.Table
	// confirmed is the wanted record at confirmedAt, the time of the last Confirm that has finished.
	confirmed   record
	confirmedAt time.Time
	status      Status
}

// Status is the result of the latest Admit or Confirm.
type Status struct {
	// Refusing is the record that keeps the relay from the table, or nil.
	Refusing *report.Destination
	// CannotRecord says that the fleet is protected, and that the table of destinations is missing or refuses the write.
	CannotRecord bool
}

// New does not connect.
func New(db *postgres.DB, s settings.Settings) *Guard {
	return &Guard{db: db, options: s.Destination, own: recordOf(s)}
}

// SetClusterID takes the id that the broker has named after a health check.
func (g *Guard) SetClusterID(id string) { g.clusterID.Store(&id) }

// SetPublished says that the relay has published an event.
func (g *Guard) SetPublished() { g.hasPublished.Store(true) }

// Status returns the result of the latest Admit or Confirm.
func (g *Guard) Status() Status {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.status
}

// Admit returns nil if the relay may take the ownership of the table, whose rows the related tables share. Its error is a
// problem: DestinationProtected, Unchecked while the verdict depends on a cluster id that is not known yet, or one of the database.
func (g *Guard) Admit(ctx context.Context, related []outbox.Table) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.related, g.confirmedAt = related, time.Time{}
	found, err := g.read(ctx, related, nearOutbox)
	if err != nil {
		return err
	}
	return g.judgeAll(found.of(related))
}

// Confirm is for a relay that owns the table. It judges the record again and brings it up to date, with the errors of Admit.
// Confirm reads the database after each Admit, when the wanted record has changed, and otherwise once in ConfirmEvery.
func (g *Guard) Confirm(ctx context.Context) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	wanted, knowsCluster := g.wanted()
	if !knowsCluster || wanted == g.confirmed && time.Since(g.confirmedAt) < ConfirmEvery {
		return nil
	}
	found, err := g.read(ctx, g.related, nearOutbox)
	if err != nil {
		return err
	}
	found.records = found.of(g.related)
	if err := g.judgeAll(found.records); err != nil {
		return err
	}
	err = g.update(ctx, found, wanted)
	isRefused := errors.Is(err, errNoTable) || errors.As(err, new(*pgconn.PgError))
	if err != nil && !isRefused {
		return err
	}
	g.status.CannotRecord = isRefused && g.options.IsProtected()
	g.confirmed, g.confirmedAt = wanted, time.Now()
	return nil
}

func (g *Guard) wanted() (_ record, knowsCluster bool) {
	wanted, id := g.own, g.clusterID.Load()
	if id != nil {
		wanted.ClusterID = *id
	}
	wanted.HasPublished = g.hasPublished.Load()
	return wanted, id != nil
}

func (g *Guard) judgeAll(records []record) (err error) {
	own, knowsCluster := g.wanted()
	g.status.Refusing = nil
	for _, found := range records {
		if !knowsCluster {
			own.ClusterID = found.ClusterID // Other topics refuse the relay in any cluster.
		}
		switch v := judge(found, own, g.options.Replaces); {
		case v == refused:
			g.status.Refusing = found.reported()
			return &problem.Problem{Code: problem.DestinationProtected, Err: fmt.Errorf(
				"the table is protected for another destination: correct the table, the topic or the brokers; %s, in a settings file",
				g.status.Refusing.TakeOverAdvice("destination.replaces"))}
		case v != ofThisFleet && !knowsCluster:
			err = &problem.Problem{Code: problem.Unchecked, Err: errors.New("the broker has not named its cluster yet")}
		}
	}
	return err
}

var (
	errNoTable = errors.New("there is no table of destinations that the role may write")
	errChanged = errors.New("another fleet has changed the record of the destination")
)

// update leaves a protected fleet with one record, that of its own table. It writes that one first, so that the table is never
// without a record.
func (g *Guard) update(ctx context.Context, found stored, wanted record) error {
	isObsolete := func(r record) bool { return judge(r, wanted, g.options.Replaces) != sameDestination }
	if g.options.IsProtected() {
		kept, err := g.record(ctx, found, wanted)
		if err != nil {
			return err
		}
		isObsolete = func(r record) bool { return r.StoredIn != kept.StoredIn || r.outbox() != kept.outbox() }
	}
	for _, r := range found.records {
		if isObsolete(r) {
			if err := g.delete(ctx, r); err != nil {
				return err
			}
		}
	}
	return nil
}

func (g *Guard) record(ctx context.Context, found stored, wanted record) (record, error) {
	if wanted.StoredIn = found.writableIn; wanted.StoredIn == "" {
		return wanted, errNoTable
	}
	wanted.HasPublished = wanted.HasPublished || slices.ContainsFunc(found.records, func(r record) bool { return r.HasPublished })
	previous := wanted
	if i := slices.IndexFunc(found.records, func(r record) bool { return r.StoredIn == wanted.StoredIn && r.outbox() == wanted.outbox() }); i >= 0 {
		if previous = found.records[i]; previous.hasSameContent(wanted) {
			return wanted, nil
		}
	}
	return wanted, g.write(ctx, wanted, previous)
}

// Limits say what a fleet may not create, because a name that is new to a fleet that has published is probably a typo.
type Limits struct {
	// Table and Topic are nil if the fleet may create its table, or its topic.
	Table, Topic *UnnamedError
}

// UnnamedError says that the settings do not name the table or topic that a new one would replace.
type UnnamedError struct {
	// Key is the key of destination.replaces, and Previous the value that it needs.
	Key, Previous string
}

func (e *UnnamedError) Error() string {
	return fmt.Sprintf("the fleet has published with %[1]s %[2]q, so it creates no %[1]s of another name: correct the %[1]s, or write destination.replaces.%[1]s: %[2]q"+
		"; a further fleet needs a fleet.name of its own", e.Key, e.Previous)
}

// CreationLimits says which new names the fleet may not create. A fleet that is not protected has no limits, and needs no query.
func (g *Guard) CreationLimits(ctx context.Context) (limits Limits, err error) {
	if !g.options.IsProtected() {
		return limits, nil
	}
	found, err := g.read(ctx, []outbox.Table{g.own.outbox()}, everywhere)
	if err != nil {
		return limits, err
	}
	previous, hasPublished := predecessor(found.records, g.own)
	if !hasPublished {
		return limits, nil
	}
	named, table := g.options.Replaces, previous.OutboxSchema+"."+previous.OutboxTable
	if previous.outbox() != g.own.outbox() && named.Table != table && "public."+named.Table != table {
		limits.Table = &UnnamedError{"table", table}
	}
	if !slices.Contains([]string{"", g.own.Topic, named.Topic}, previous.Topic) {
		limits.Topic = &UnnamedError{"topic", previous.Topic}
	}
	return limits, nil
}
