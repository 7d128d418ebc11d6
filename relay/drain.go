package relay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/pipeline"
)

const (
	// drainEvery is how often a drain checks whether it is done. It samples the table for that only
	// while the relay is idle.
	drainEvery = 50 * time.Millisecond
	// outagePatience is how long a drain waits for an outage to end or a retry to succeed. With the
	// default backoff, an event gets three attempts in that time.
	outagePatience = 30 * time.Second
	// mistakePatience replaces outagePatience for causes that need a user, such as a wrong password.
	// It is long enough for a topic that was just created to appear.
	mistakePatience = 2 * time.Second
	// An event that was blocked by an earlier one of its key does not become eligible at once: the
	// store works through 200 keys at a time, and a backlog sample does not show whether it has
	// finished. So while events are blocked, a drain waits for unblockWait, plus
	// unblockWaitPerEvent for each of them.
	unblockWait, unblockWaitPerEvent = time.Second, 2 * time.Millisecond
)

// Drain implements `relay --drain`. It stops the relay when nothing is left that can be published:
// either in the whole table, or among the rows that were committed when the drain began
// (drain_start.go). Register its Observe method as an observer of the relay.
type Drain struct {
	mu sync.Mutex
	// idle is set if a claim has found nothing since the last sample.
	idle     bool
	inFlight int
	// progressAt is when an event was last published or marked FAILED, by any relay. It is zero
	// until the first claim, so that a slow index build by --create does not count as a lack of
	// progress.
	progressAt time.Time
	outages    map[pipeline.Dependency]outage
	// refused has the reason for each event that waits for a retry, by row.
	refused map[string]string
	// postponed counts the events that were refused since the last backlog sample. They are no
	// longer due, so the next sample shows fewer events, and that must not count as progress.
	postponed int
	// last is the newest sample. busyAt is when a sample last showed eligible or claimed events, or a
	// change in the number of blocked events.
	last   event.Backlog
	busyAt time.Time
	// left has the rows that were committed when the drain began and are still unpublished. Once that
	// list is complete, only their publication counts as progress.
	left        rowsLeft
	nextListing time.Time
}

type outage struct {
	err      error
	giveUpAt time.Time
}

// NewDrain returns a drain for one run.
func NewDrain() *Drain {
	return &Drain{outages: map[pipeline.Dependency]outage{}, refused: map[string]string{}}
}

// Observe tracks the relay's claims, outcomes and outages. It is a pipeline.Observer.
func (d *Drain) Observe(notice pipeline.Notice) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch n := notice.(type) {
	case pipeline.Claimed:
		d.idle = len(n.Batch.Events) == 0
		d.progressAt = cmp.Or(d.progressAt, time.Now())
	case pipeline.InFlightChanged:
		d.inFlight = n.Events
	case pipeline.Published:
		d.noteRefusals(n)
	case pipeline.Settled:
		d.noteSettled(n)
	case pipeline.BreakerTripped:
		d.noteOutage(n)
	case pipeline.BreakerReset:
		delete(d.outages, n.Dependency)
	}
}

func (d *Drain) noteRefusals(n pipeline.Published) {
	for i, o := range n.Outcomes {
		row := n.Batch.Events[i].Row
		switch o.Kind {
		case event.RetriableError, event.PermanentError:
			d.refused[row] = o.Reason
			d.postponed++
		case event.Published:
			delete(d.refused, row)
		case event.Unsent, event.Unknown: // The event stays due.
		}
	}
}

func (d *Drain) noteSettled(n pipeline.Settled) {
	if n.Rows.Sent+n.Rows.Failed > 0 && !d.left.isComplete {
		d.progressAt = time.Now()
	}
	for i, s := range n.Settlements {
		if s.Action == event.Fail {
			delete(d.refused, n.Batch.Events[i].Row)
		}
	}
}

func (d *Drain) noteOutage(n pipeline.BreakerTripped) {
	giveUpAt := time.Now().Add(outagePatience)
	if !n.Cause.Code.MayEndByItself() {
		giveUpAt = time.Now().Add(mistakePatience)
	}
	if earlier, ongoing := d.outages[n.Dependency]; ongoing && earlier.giveUpAt.Before(giveUpAt) {
		giveUpAt = earlier.giveUpAt
	}
	d.outages[n.Dependency] = outage{fmt.Errorf("%s: %w", n.Dependency, n.Err), giveUpAt}
}

// Run calls work, which runs r, and cancels it when the drain is done. It returns the last sample,
// which may show events that are not due yet. It fails if events are FAILED or stay refused, if an
// outage lasts, and if ctx ends first.
func (d *Drain) Run(ctx context.Context, r *Relay, work func(context.Context) error) (event.Backlog, error) {
	ctx, stop := context.WithCancel(ctx)
	worked := make(chan error, 1)
	go func() {
		defer stop()
		worked <- work(ctx)
	}()
	table := drainedTable{r.store.Backlog, r.listerOfRowsLeft(), r.table.Capabilities(), r.settings.Ordering.IsOn()}
	// Claims of a relay that has died or hangs end within this time.
	left, err := d.wait(ctx, table, r.settings.MaxClaimDuration()+outagePatience)
	stop()
	if workErr := <-worked; workErr != nil {
		return left, workErr
	}
	return left, err
}

// drainedTable holds the queries that a drain runs on the outbox table, and the table's properties.
type drainedTable struct {
	sample       func(context.Context) (event.Backlog, error)
	list         lister
	capabilities event.Capabilities
	isOrdered    bool
}

func (d *Drain) wait(ctx context.Context, table drainedTable, idleLimit time.Duration) (event.Backlog, error) {
	var sampleErr error
	for job.Sleep(ctx, drainEvery) == nil {
		if d.takeIdle() {
			var left event.Backlog
			left, sampleErr = table.sample(ctx)
			if sampleErr == nil {
				if isDrained := d.noteBacklog(left, table.capabilities); isDrained {
					return left, failedError(left)
				}
			}
		}
		switch isPublished, err := d.isStartPublished(ctx, table); {
		case err != nil:
			sampleErr = err
		case isPublished:
			var left event.Backlog
			left, sampleErr = table.sample(ctx)
			if sampleErr == nil {
				return d.withoutNewRows(left), failedError(left)
			}
		}
		if err := d.reasonToGiveUp(idleLimit); err != nil {
			return event.Backlog{}, fmt.Errorf("the outbox is not drained: %w", errors.Join(err, sampleErr))
		}
	}
	return event.Backlog{}, context.Cause(ctx)
}

// withoutNewRows clears the sample's unsent and blocked figures if only rows that arrived during
// the drain are left. Those rows must not be reported as "not due yet".
func (d *Drain) withoutNewRows(b event.Backlog) event.Backlog {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.left.isDue) == 0 {
		b.OldestUnsent, b.Blocked = 0, 0
	}
	return b
}

func (d *Drain) takeIdle() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	idle := d.idle && d.inFlight == 0
	d.idle = d.idle && !idle
	return idle
}

// noteBacklog records a backlog sample, and reports whether nothing is left to publish. The sample
// covers the whole table, so a drain also waits for the work of other relays.
func (d *Drain) noteBacklog(b event.Backlog, table event.Capabilities) (isDrained bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if unresolved(b)+d.postponed < unresolved(d.last) && !d.left.isComplete {
		d.progressAt = time.Now()
	}
	if b.Eligible+b.InFlight > 0 || b.Blocked != d.last.Blocked {
		d.busyAt = time.Now()
	}
	d.last, d.postponed = b, 0
	hasNoPendingRows := table.HasCreatedAt && b.OldestUnsent == 0 && unresolved(b) == 0
	if hasNoPendingRows {
		clear(d.refused) // Another relay has published them, or a user has deleted them.
	}
	mayUnblock := b.Blocked > 0 && time.Since(d.busyAt) < unblockWait+time.Duration(b.Blocked)*unblockWaitPerEvent
	return b.Eligible+b.InFlight == 0 && !mayUnblock && len(d.refused) == 0
}

func unresolved(b event.Backlog) int { return b.Eligible + b.InFlight + b.Blocked }

func (d *Drain) reasonToGiveUp(idleLimit time.Duration) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, o := range d.outages {
		if time.Now().After(o.giveUpAt) {
			return o.err
		}
	}
	waited := time.Since(d.progressAt)
	if d.progressAt.IsZero() || waited <= outagePatience {
		return nil
	}
	refused, hasDue := d.refused, d.last.Eligible+d.last.InFlight > 0
	if d.left.isDue != nil {
		refused, hasDue = d.left.among(refused), d.left.hasDue()
	}
	switch {
	case len(refused) > 0 && !hasDue:
		row := slices.Min(slices.Collect(maps.Keys(refused)))
		return fmt.Errorf("events are refused and wait for a retry (%d), such as row %s: %s", len(refused), row, refused[row])
	case waited > idleLimit:
		return fmt.Errorf("no event was published for %s, apart from any that arrived during the drain: "+
			"the log or `relayfleet schema check` names the cause", idleLimit)
	default:
		return nil
	}
}

func failedError(b event.Backlog) error {
	if b.Failed == 0 {
		return nil
	}
	count := func(n int) string {
		if n >= b.Cap {
			return strconv.Itoa(n) + " or more"
		}
		return strconv.Itoa(n)
	}
	return fmt.Errorf("events are FAILED (%s, and %s blocked): `relayfleet failed list` shows why", count(b.Failed), count(b.Blocked))
}
