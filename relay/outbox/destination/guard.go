package destination

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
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

// ConfirmEvery bounds how late an owner notices a new table of destinations, or a record that has
// changed.
const ConfirmEvery = 20 * time.Second

// Guard checks one relay against the recorded destination of its table, and keeps that record up to
// date. It is safe for concurrent use.
type Guard struct {
	db      *postgres.DB
	options settings.Destination
	// own is the record that this fleet wants, without the cluster id and HasPublished, which the
	// relay learns later.
	own record
	// clusterID is nil until the broker has passed a health check.
	clusterID atomic.Pointer[string]
	// allowedCluster is the last cluster id that Confirm has let pass, or nil.
	allowedCluster atomic.Pointer[string]
	hasPublished   atomic.Bool

	mu sync.Mutex
	// related are the outbox and the tables that share rows with it.
	related []outbox.Table
	// confirmedAt is when Confirm last succeeded, and confirmed is the record that the fleet wanted
	// then.
	confirmed   record
	confirmedAt time.Time
	// recordedCluster is the cluster id that the record had when it last named this fleet, or nil.
	recordedCluster *string
	status          Status
}

// Status is the result of the latest Admit or Confirm.
type Status struct {
	// Refusal is zero unless a record keeps the relay from the table.
	Refusal report.Refusal
	// CannotRecord says that the fleet is protected, and that the table of destinations is missing or
	// refuses the write.
	CannotRecord bool
	// Cluster is zero until Confirm has judged the record for a cluster with an id.
	Cluster report.Cluster
}

// New does not connect.
func New(db *postgres.DB, s settings.Settings) *Guard {
	return &Guard{db: db, options: s.Destination, own: recordOf(s)}
}

// SetClusterID takes the id that a broker has named last.
func (g *Guard) SetClusterID(id string) { g.clusterID.Store(&id) }

// Allows says whether Confirm has found that events may go to this cluster. It never waits.
func (g *Guard) Allows(clusterID string) bool {
	allowed := g.allowedCluster.Load()
	return allowed != nil && *allowed == clusterID
}

// AllowsLatestCluster is Allows for the id that a broker has named last. It is false until the
// broker has passed a health check.
func (g *Guard) AllowsLatestCluster() bool {
	id := g.clusterID.Load()
	return id != nil && g.Allows(*id)
}

// SetPublished says that the relay has published an event.
func (g *Guard) SetPublished() { g.hasPublished.Store(true) }

// Status returns the result of the latest Admit or Confirm.
func (g *Guard) Status() Status {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.status
}

// Admit returns nil if the relay may take the ownership of the table, whose rows the related tables
// share. Its error is a problem: DestinationProtected, Unchecked while the verdict depends on a
// cluster id that is not known yet, or one of the database.
func (g *Guard) Admit(ctx context.Context, related []outbox.Table) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.related = related
	g.confirmedAt = time.Time{} // The next Confirm must read the database.
	found, err := g.read(ctx, related, nearOutbox)
	if err != nil {
		return err
	}
	own, knowsCluster := g.wanted()
	return g.judgeAll(found.of(related), own, knowsCluster)
}

// Confirm is for a relay that owns the table. It judges the record again and brings it up to date,
// with the errors of Admit. Confirm reads the database after each Admit, when the wanted record has
// changed, and otherwise once in ConfirmEvery.
//
// It calls approveMove once before events go to another Kafka cluster than the record or this relay
// had. After an error from there it allows and writes nothing.
func (g *Guard) Confirm(ctx context.Context, approveMove func(ctx context.Context, from, to string) error) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	wanted, knowsCluster := g.wanted()
	if !knowsCluster {
		return nil
	}
	isConfirmed := wanted == g.confirmed && g.Allows(wanted.ClusterID)
	if isConfirmed && time.Since(g.confirmedAt) < ConfirmEvery {
		return nil
	}
	found, err := g.read(ctx, g.related, nearOutbox)
	if err != nil {
		return err
	}
	found.records = found.of(g.related)
	if err := g.judgeAll(found.records, wanted, knowsCluster); err != nil {
		return err
	}
	if err := g.noteCluster(ctx, found.records, wanted.ClusterID, approveMove); err != nil {
		return err
	}
	// A record may have passed only because this process wrote it (hasRecorded), and would refuse the
	// relay after a restart. In that case no event may be published until the new record is written.
	needsWrite := slices.ContainsFunc(found.records, func(r record) bool { return judge(r, wanted, g.options.Replaces) == refused })
	if !needsWrite {
		g.allowedCluster.Store(&wanted.ClusterID)
	}
	err = g.update(ctx, found, wanted)
	isRefused := errors.Is(err, errNoTable) || errors.As(err, new(*pgconn.PgError))
	if err != nil && (!isRefused || needsWrite) {
		return err
	}
	if err == nil && g.options.IsProtected() {
		g.recordedCluster = &wanted.ClusterID
	}
	g.allowedCluster.Store(&wanted.ClusterID)
	g.status.CannotRecord = isRefused && g.options.IsProtected()
	g.confirmed, g.confirmedAt = wanted, time.Now()
	return nil
}

// noteCluster keeps Status.Cluster up to date. A missing id on either side is no move.
func (g *Guard) noteCluster(
	ctx context.Context, records []record, id string, approveMove func(context.Context, string, string) error,
) error {
	if id == "" {
		return nil
	}
	known := g.status.Cluster
	previous := known.ID
	if i := slices.IndexFunc(records, func(r record) bool { return r.ClusterID != "" && r.ClusterID != id }); i >= 0 {
		previous = records[i].ClusterID
	}
	isApproved := known.ID == id && known.Previous == previous // The record could not be written yet.
	if previous == "" || previous == id || isApproved {
		g.status.Cluster.ID = id
		return nil
	}
	if err := approveMove(ctx, previous, id); err != nil {
		return err
	}
	g.status.Cluster = report.Cluster{ID: id, Previous: previous, MovedAt: time.Now()}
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

func (g *Guard) judgeAll(records []record, own record, knowsCluster bool) (err error) {
	g.status.Refusal = report.Refusal{}
	for _, found := range records {
		judged := own
		if !knowsCluster {
			judged.ClusterID = found.ClusterID // Until the cluster is known, judge by the topics alone.
		}
		switch {
		case g.hasRecorded(found):
		case judge(found, judged, g.options.Replaces) == refused:
			refusal := refusalBy(found, own)
			g.status.Refusal = refusal.Refusal
			return &problem.Problem{Code: problem.DestinationProtected, Err: refusal}
		case !knowsCluster && !found.hasSameResource(own):
			err = &problem.Problem{Code: problem.Unchecked, Err: errors.New("the broker has not reported its cluster id yet")}
		}
	}
	return err
}

// hasRecorded says whether found is the record that this process has confirmed as its own. That is
// how a relay without the operator recognizes its record after its address has changed clusters.
func (g *Guard) hasRecorded(found record) bool {
	isRecordedCluster := g.recordedCluster != nil && found.ClusterID == *g.recordedCluster
	namesThisFleet := found.FleetUID == g.own.FleetUID && found.FleetName == g.own.FleetName
	return isRecordedCluster && found.hasSameTopics(g.own) && namesThisFleet
}

// RefusedError says that the table is recorded with another destination.
type RefusedError struct {
	report.Refusal

	table outbox.Table
}

func refusalBy(found, own record) *RefusedError {
	refusal := report.Refusal{Refusing: found.reported(), Own: own.reported(), IsSameFleet: found.hasSameFleet(own)}
	return &RefusedError{refusal, found.outbox()}
}

// Explain returns the two halves of the error's text.
func (e *RefusedError) Explain() (cause, advice string) {
	return e.Cause(strconv.Quote(e.table.Schema + "." + e.table.Name)), e.Advice("destination.replaces") + ", in a settings file"
}

func (e *RefusedError) Error() string {
	cause, advice := e.Explain()
	return cause + "; " + advice
}

var (
	errNoTable = errors.New("there is no table of destinations that the role may write")
	errChanged = errors.New("another fleet has changed the record of the destination")
)

// update brings the stored records in line with the table in doc.go. A protected fleet ends up with
// one record, that of its own table. update writes that one before it deletes the others, so that
// the table is never without a record.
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
	wanted.StoredIn = found.writableIn
	if wanted.StoredIn == "" {
		return wanted, errNoTable
	}
	wanted.HasPublished = wanted.HasPublished || slices.ContainsFunc(found.records, func(r record) bool { return r.HasPublished })
	previous := wanted
	isSameRow := func(r record) bool { return r.StoredIn == wanted.StoredIn && r.outbox() == wanted.outbox() }
	if i := slices.IndexFunc(found.records, isSameRow); i >= 0 {
		previous = found.records[i]
		if previous.hasSameContent(wanted) {
			return wanted, nil
		}
	}
	return wanted, g.write(ctx, wanted, previous)
}

// Limits say whether a fleet may create its table and its topic. If a fleet has already published
// and its settings name another table or topic, the new name is probably a typo.
type Limits struct {
	// Table and Topic are nil if the fleet may create its table, or its topic. Topic is a
	// *RefusedError if the table is another fleet's, and every other limit is an *UnnamedError.
	Table, Topic error
	// HasPublished says that a record shows published events. False proves nothing, because the fleet
	// may have published without protection.
	HasPublished bool
	// IsMoving says that the fleet may leave the topic or cluster that the record still names.
	IsMoving bool
}

// UnnamedError says that the fleet would create a new table or topic in place of the one that it
// has published with, and that destination.replaces does not name the previous one.
type UnnamedError struct {
	// Key is the key of destination.replaces, Previous the value that it needs, and New the name
	// that the settings have instead.
	Key, Previous, New string
}

func (e *UnnamedError) Error() string {
	return fmt.Sprintf("the fleet has published with %[1]s %[2]q, so it does not create %[1]s %[3]q: "+
		"correct the %[1]s, or write destination.replaces.%[1]s: %[2]q"+
		"; a further fleet needs a fleet.name and a table of its own", e.Key, e.Previous, e.New)
}

// CreationLimits says which new names the fleet may not create. A fleet that is not protected has
// no limits, and needs no query.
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
	limits.HasPublished = true
	named, table := g.options.Replaces, previous.OutboxSchema+"."+previous.OutboxTable
	if previous.outbox() != g.own.outbox() && named.Table != table && "public."+named.Table != table {
		limits.Table = &UnnamedError{"table", table, g.own.OutboxSchema + "." + g.own.OutboxTable}
	}
	hasOtherTopic := previous.Topic != "" && previous.Topic != g.own.Topic
	mayLeaveTopic := previous.Topic == named.Topic || previous.hasSameResource(g.own)
	leavesCluster := named.ClusterID != "" && named.ClusterID == previous.ClusterID
	limits.IsMoving = (hasOtherTopic && mayLeaveTopic) || leavesCluster
	switch {
	case !hasOtherTopic, previous.Topic == named.Topic:
	case previous.hasSameFleet(g.own):
		limits.Topic = &UnnamedError{"topic", previous.Topic, g.own.Topic}
	default:
		limits.Topic = refusalBy(previous, g.own)
	}
	return limits, nil
}
