package load

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

var (
	//go:embed check.sql
	checkSQL string
	//go:embed duplicates.sql
	duplicatesSQL string
	//go:embed order.sql
	orderSQL string
)

// Checker compares the committed events with the received ones.
type Checker struct {
	Tables Tables
	// Faults explains duplicates. If it is nil, every duplicate is a violation.
	Faults *Faults
	// Lease is the relays' lease. A fault explains only events sent within a lease of it.
	Lease time.Duration
	// MaxClaimDuration is how long a relay may hold a row, including renewals. A fault that long after
	// a delivery can still prevent the settle. The default is Lease.
	MaxClaimDuration time.Duration
	// Ordered makes the order within each key part of the verdict.
	Ordered bool
	// Repartitioned counts changes of the topic's partition count. Each may move a key to another
	// partition.
	Repartitioned int
	// MayFail is the number of FAILED rows allowed.
	MayFail int64
	// ExactlyOnce allows only duplicates that the relays have counted, or that an exception explains.
	// It needs Tables.CreateJournal, and the relays' logs in Faults. MayDoubt is the number of events
	// in doubt allowed.
	ExactlyOnce bool
	MayDoubt    int64
	// MaySkip allows later events of a key to overtake FAILED ones.
	MaySkip bool
}

// Verdict is the result of a check.
type Verdict struct {
	// Committed and Received count distinct events.
	Committed, Received int64
	// Lost events are committed and neither received nor unsent nor FAILED.
	Lost       int64
	LostEvents []string // a few of them
	// Phantoms were received and never committed.
	Phantoms      int64
	PhantomEvents []string // a few of them
	// Unsent rows are READY or INPROGRESS.
	Unsent int64
	// Failed counts FAILED rows, of which MayFail are allowed.
	Failed, MayFail int64
	// Corrupt records have a damaged payload, or different event IDs in header and payload.
	Corrupt int64
	// StaleWrites counts writes by relays that no longer held the row or its shard. It needs
	// Tables.Watch.
	StaleWrites int64
	// Duplicates are deliveries of events that had been delivered before.
	Duplicates []Duplicate
	// With Checker.Ordered, these count events that a later event of their key overtook. OutOfOrder
	// events arrived afterwards, PassedBy events have not arrived, and Skipped events are FAILED.
	OutOfOrder, PassedBy, Skipped int64
	// Scattered keys are in several partitions, between which there is no order.
	Scattered int64
	// LongestWait is that of any event; see Checker.LongestWaits.
	LongestWait time.Duration
	// Journal is only read with ExactlyOnce, and so are DoubtCauses, from the relays' logs.
	Journal     Journal
	DoubtCauses []string
	// These are copied from the Checker.
	Ordered, MaySkip, ExactlyOnce bool
	MayDoubt                      int64
}

// Check needs an idle system, because events in transit would count as lost. See Await.
func (c Checker) Check(ctx context.Context) (Verdict, error) {
	v := Verdict{MayFail: c.MayFail, Ordered: c.Ordered, MaySkip: c.MaySkip, ExactlyOnce: c.ExactlyOnce, MayDoubt: c.MayDoubt}
	err := c.Tables.pool.QueryRow(ctx, c.Tables.sql(checkSQL)).Scan(&v.Committed, &v.Received, &v.Lost, &v.LostEvents,
		&v.Phantoms, &v.PhantomEvents, &v.Unsent, &v.Failed, &v.Corrupt, &v.StaleWrites)
	if err != nil {
		return Verdict{}, fmt.Errorf("check: %w", err)
	}
	v.Duplicates, err = c.duplicates(ctx)
	if err != nil {
		return Verdict{}, fmt.Errorf("check duplicates: %w", err)
	}
	if c.ExactlyOnce {
		if err := c.checkDoubts(ctx, &v); err != nil {
			return Verdict{}, fmt.Errorf("check the events in doubt: %w", err)
		}
	}
	waits, err := c.LongestWaits(ctx, []time.Time{time.Now()})
	if err != nil {
		return Verdict{}, err
	}
	v.LongestWait = waits[0]
	if c.Ordered {
		if err := c.Tables.pool.QueryRow(ctx, c.Tables.sql(orderSQL), c.Repartitioned).Scan(
			&v.OutOfOrder, &v.PassedBy, &v.Skipped, &v.Scattered); err != nil {
			return Verdict{}, fmt.Errorf("check the order: %w", err)
		}
	}
	return v, nil
}

func (c Checker) duplicates(ctx context.Context) ([]Duplicate, error) {
	rows, err := c.Tables.pool.Query(ctx, c.Tables.sql(duplicatesSQL))
	if err != nil {
		return nil, err
	}
	faults := c.Faults
	if faults == nil {
		faults = &Faults{}
	}
	claim := max(c.Lease, c.MaxClaimDuration)
	duplicates, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (Duplicate, error) {
		var d Duplicate
		err := row.Scan(&d.EventID, &d.Earlier, &d.Again)
		d.Because = faults.explain(d, c.Lease, claim)
		return d, err
	})
	isUnexplained := func(d Duplicate) bool { return d.Because.Kind == "" }
	if err != nil || !slices.ContainsFunc(duplicates, isUnexplained) {
		return duplicates, err
	}
	within := claim + c.Lease
	notices, err := faults.notices(within)
	explainByNotices(duplicates, notices, within)
	return duplicates, err
}

const awaitEvery = 200 * time.Millisecond

// Await waits until every committed event is received or FAILED, or until nothing has progressed
// for timeout, and returns the verdict. It retries database errors.
func (c Checker) Await(ctx context.Context, timeout time.Duration) (Verdict, error) {
	var seen [2]int64
	since := time.Now()
	for {
		now, err := c.progress(ctx)
		if err == nil && now != seen {
			seen, since = now, time.Now()
		}
		timedOut := time.Since(since) > timeout
		if unsent := now[0]; timedOut || (err == nil && unsent == 0) {
			v, checkErr := c.Check(ctx)
			if timedOut || (checkErr == nil && v.Lost == 0 && v.Unsent == 0) {
				return v, checkErr
			}
		}
		if err := sleep(ctx, awaitEvery); err != nil {
			return Verdict{}, fmt.Errorf("await the end of the load: %w", err)
		}
	}
}

// progress counts unsent rows and received records.
func (c Checker) progress(ctx context.Context) (unsentAndReceived [2]int64, err error) {
	err = c.Tables.pool.QueryRow(ctx, c.Tables.sql(`
		SELECT (SELECT count(*) FROM /*with status*/public.outbox AS x WHERE status IN ('READY', 'INPROGRESS')),
		       (SELECT COALESCE(sum(deliveries), 0)::bigint FROM /*schema*/public.consumed)`),
	).Scan(&unsentAndReceived[0], &unsentAndReceived[1])
	return unsentAndReceived, err
}

// Unexplained are the duplicates that no recorded fault explains. With ExactlyOnce, they are
// neither counted nor excepted.
func (v Verdict) Unexplained() []Duplicate {
	return slices.DeleteFunc(slices.Clone(v.Duplicates), func(d Duplicate) bool {
		return d.IsCounted || d.Because.IsException || !v.ExactlyOnce && d.Because.Kind != ""
	})
}

// Disordered counts the events that broke the order of their key.
func (v Verdict) Disordered() int64 {
	if v.MaySkip {
		return v.OutOfOrder + v.PassedBy
	}
	return v.OutOfOrder + v.PassedBy + v.Skipped
}

// Err lists all violations, or is nil.
func (v Verdict) Err() error {
	var errs []error
	add := func(n int64, format string, args ...any) {
		if n > 0 {
			errs = append(errs, fmt.Errorf("%d %s", n, fmt.Sprintf(format, args...)))
		}
	}
	add(v.Lost, "events are lost: %s", strings.Join(v.LostEvents, ", "))
	add(v.Phantoms, "events were received but never committed: %s", strings.Join(v.PhantomEvents, ", "))
	add(v.Corrupt, "records have a wrong event ID header or a damaged payload")
	add(v.StaleWrites, "rows were written by relays that no longer held them: see the table stale_writes")
	add(v.Disordered(), "events came after a later one of their key, or not at all")
	add(v.Scattered, "keys are in several partitions")
	add(v.Unsent, "rows are not sent yet")
	add(v.Failed-v.MayFail, "rows are FAILED that should not be")
	add(v.Journal.InDoubt-v.MayDoubt, "events are in doubt that should not be: %s", strings.Join(v.DoubtCauses, "; "))
	unexplained, why := v.Unexplained(), "are not explained by a fault"
	if v.ExactlyOnce {
		why = "were not counted as in doubt"
	}
	add(int64(len(unexplained)), "duplicates %s: %s", why, examples(unexplained))
	return errors.Join(errs...)
}

func examples(duplicates []Duplicate) string {
	var texts []string
	for _, d := range duplicates[:min(len(duplicates), 3)] {
		texts = append(texts, fmt.Sprintf("%s at %s and %s", d.EventID, clock(d.Earlier), clock(d.Again)))
	}
	return strings.Join(texts, ", ")
}

func clock(t time.Time) string { return t.UTC().Format("15:04:05.000") }

// String is the verdict in one line.
func (v Verdict) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "committed %d, received %d, lost %d, phantoms %d, duplicates %d%s",
		v.Committed, v.Received, v.Lost, v.Phantoms, len(v.Duplicates), v.causes())
	if v.ExactlyOnce {
		text.WriteString(", " + v.Journal.String())
	}
	for _, more := range []struct {
		count int64
		what  string
	}{{v.Unsent, "unsent"}, {v.Failed, "FAILED"}, {v.Corrupt, "corrupt"}, {v.StaleWrites, "stale writes"}, {v.OutOfOrder, "out of order"}, {v.PassedBy, "passed by"}, {v.Skipped, "skipped"}, {v.Scattered, "scattered keys"}} {
		if more.count > 0 {
			fmt.Fprintf(&text, ", %s %d", more.what, more.count)
		}
	}
	if v.Ordered && v.OutOfOrder+v.PassedBy+v.Skipped+v.Scattered == 0 {
		text.WriteString(", every key in order")
	}
	return text.String()
}

// causes counts the duplicates per kind of fault.
func (v Verdict) causes() string {
	if len(v.Duplicates) == 0 {
		return ""
	}
	counts := map[string]int{}
	for _, d := range v.Duplicates {
		kind := d.Because.Kind
		if kind == "" {
			kind = "unexplained"
		}
		counts[kind]++
	}
	var texts []string
	for _, kind := range slices.Sorted(maps.Keys(counts)) {
		texts = append(texts, fmt.Sprintf("%s: %d", kind, counts[kind]))
	}
	return " (" + strings.Join(texts, ", ") + ")"
}
