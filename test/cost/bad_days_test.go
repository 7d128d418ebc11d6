package cost

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

const (
	// fewRows is the smaller amount of dead rows. It fills the fixed limits of the relays' scans,
	// such as the 10,000 rows that a sample counts, so that only unbounded work can grow.
	fewRows  = 10_000
	manyRows = 10 * fewRows
	// daysAtOnce keeps the full run short, since a case mostly waits. Six can starve two cores until
	// statements time out, and the relays then repeat work that the test counts.
	daysAtOnce = 3
	// inRowsVariable, if 1, measures claims in rows instead. Their guide says where they miss the
	// bound.
	inRowsVariable = "COST_IN_ROWS"
)

// transaction is what stays open beside the relays, and keeps the dead rows from being removed.
type transaction struct {
	name string
	// open returns the events that it has written. It is nil if nothing stays open.
	open func(f *fleet, conn *pgx.Conn, rows int) numbers
}

var transactions = []transaction{
	{name: "alone"},
	{"snapshot", func(f *fleet, conn *pgx.Conn, _ int) numbers {
		database.Exec(f.t, conn, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM pg_class")
		return numbers{}
	}},
	{"writer", func(f *fleet, conn *pgx.Conn, _ int) numbers { return f.openWriter(conn, 1) }},
	{"bulk", (*fleet).openWriter},
}

func (f *fleet) openWriter(conn *pgx.Conn, rows int) numbers {
	database.Exec(f.t, conn, "BEGIN")
	return f.write(conn, events{count: rows, prefix: "import", keys: 1000})
}

// history is what has happened to the rows that are now dead.
type history struct {
	name      string
	retention settings.RetentionPolicy
	leaveRows func(f *fleet, rows int)
}

var histories = []history{
	{name: "published", leaveRows: (*fleet).commit},
	{name: "kept", leaveRows: (*fleet).commit, retention: settings.RetentionKeep},
	{name: "retried", leaveRows: (*fleet).leaveRetried},
	{name: "replayed", leaveRows: func(f *fleet, rows int) { f.expect(f.repairFailed("replay", rows)) }},
	{name: "discarded", leaveRows: func(f *fleet, rows int) { f.repairFailed("discard", rows) }},
	{name: "blocked", leaveRows: (*fleet).leaveBlocked},
}

// leaveRetried names a topic that is created too late. With two events for each key, some rows are
// refused by the broker, and the others are blocked until those are published.
func (f *fleet) leaveRetried(rows int) {
	const late = "late"
	f.expect(f.write(f.Owner, events{count: rows, prefix: late, keys: rows / 2, topic: late}))
	f.awaitDelayed(late)
	require.NoError(f.t, f.broker.CreateTopic(late, 4, nil))
	f.topics = append(f.topics, late)
}

// repairFailed inserts rows that are FAILED already, which saves the relays two updates of each.
func (f *fleet) repairFailed(repair string, rows int) numbers {
	failed := f.write(f.Owner, events{count: rows, prefix: "failed", keys: 1000, isFailed: true})
	f.command("failed", repair, "--execute", "--failed-before", time.Now().UTC().Format(time.RFC3339Nano),
		"--limit", strconv.Itoa(rows), "--rows-per-second", "100000", "--reason", "a test", "--requested-by", "a test")
	return failed
}

// leaveBlocked puts rows behind events that fail for their topic's name. They stay blocked.
func (f *fleet) leaveBlocked(rows int) {
	const prefix, keys = "halted", 64
	f.write(f.Owner, events{count: keys, prefix: prefix, keys: keys, topic: "not a name"})
	f.awaitDelayed(prefix)
	f.write(f.Owner, events{count: rows, prefix: prefix, keys: keys})
	f.awaitDelayed(prefix)
	f.blocked = rows
}

// awaitDelayed waits until the relays have refused or blocked each row whose key has that prefix.
func (f *fleet) awaitDelayed(prefix string) {
	count := func() int {
		return database.Query[int](f.t, f.Owner, `SELECT count(*) FROM outbox
			WHERE starts_with(key, $1) AND last_error IS NULL AND next_attempt_at IS DISTINCT FROM 'infinity'`, prefix)
	}
	for left := count(); left > 0; {
		before := left
		f.awaitEvery(500*time.Millisecond, fmt.Sprintf("the relays delay the last %d rows", left), func() bool {
			left = count()
			return left < before
		})
		time.Sleep(250 * time.Millisecond)
	}
}

// TestBadDays fails if the relays' work grows with dead rows, or with the rows of an open
// transaction.
func TestBadDays(t *testing.T) {
	t.Parallel()
	binary, b := program(t), budgetOf(settings.PresetQueue, settings.ExactlyOnce)
	if os.Getenv(inRowsVariable) == "1" {
		b = budgetOf(settings.PresetRelayfleet, settings.AtLeastOnce)
	}
	// Parallel subtests would be limited to the number of cores.
	var running sync.WaitGroup
	turns := make(chan struct{}, daysAtOnce)
	for _, d := range badDays(b) {
		turns <- struct{}{}
		running.Go(func() {
			defer func() { <-turns }()
			t.Run(d.name(), func(t *testing.T) { d.run(t, binary, b) })
		})
	}
	running.Wait()
}

type badDay struct {
	transaction transaction
	history     history
}

func (d badDay) name() string { return d.transaction.name + "/" + d.history.name }

// isMain selects the cases that also have a takeover, a start and the end of the transaction.
func (d badDay) isMain() bool {
	return d.transaction.open != nil && (d.history.name == "published" || d.history.name == "retried")
}

// quickDays are the cases of `make test-all`.
var quickDays = []string{"snapshot/published", "writer/published"}

// badDays returns the longest cases first.
func badDays(b budget) []badDay {
	var long, others []badDay
	for _, tx := range transactions {
		for _, h := range histories {
			switch d := (badDay{tx, h}); {
			case !effort.Full() && !slices.Contains(quickDays, d.name()):
			case d.isMain():
				long = append(long, d)
			case b.preset == settings.PresetQueue:
				others = append(others, d)
			}
		}
	}
	return slices.Concat(long, others)
}

// run compares two fleets that differ only in the amount of dead rows. Each case has its own
// server, because an open writer keeps the dead rows of all databases.
func (d badDay) run(t *testing.T, binary string, b budget) {
	t.Helper()
	server := startServer(t)
	few, many := newFleet(t, server, binary, b, d.history.retention), newFleet(t, server, binary, b, d.history.retention)
	few.startTwoRelays()
	many.startTwoRelays()
	few.awaitRelays()
	many.awaitRelays()
	spreadShards(few, many) // Otherwise only the larger burst might spread them.
	commitWriter := d.begin(many, manyRows)
	d.begin(few, fewRows)
	for _, f := range []*fleet{few, many} {
		f.awaitEvents()
		database.Exec(t, f.Owner, "ANALYZE outbox") // Autovacuum would do so, also where it can remove nothing.
	}
	arrived := time.Now()
	few.awaitSample(arrived)
	many.awaitSample(arrived)

	steady := requireNoGrowth(t, few, many)
	few.requireExpectedEvents()
	few.stopRelays(syscall.SIGKILL, 2)
	if effort.Full() && d.isMain() {
		many.requireOnePass("a takeover", steady, many.killOwner)
		many.requireOnePass("a start", steady, func() { // One of the new relays is a spare.
			many.stopRelays(syscall.SIGTERM, 1)
			many.startTwoRelays()
		})
		many.requireOnePass("the end of the transaction", steady, commitWriter)
	}
	many.requireExpectedEvents()
}

// begin opens the transaction and leaves the dead rows behind it.
func (d badDay) begin(f *fleet, rows int) (commit func()) {
	f.warmUp()
	if d.transaction.open != nil {
		conn := f.Connect(f.t, database.Owner)
		written := d.transaction.open(f, conn, rows)
		commit = func() {
			database.Exec(f.t, conn, "COMMIT")
			f.expect(written)
		}
	}
	d.history.leaveRows(f, rows)
	return commit
}

// requireNoGrowth returns the last window of the fleet with many dead rows. The first window may
// meet searches that still catch up with the burst of rows. If it is above the bound, the next two
// must both be below it, so that a costly statement cannot pass by running rarely.
func requireNoGrowth(t *testing.T, few, many *fleet) window {
	t.Helper()
	for nth := 1; ; nth++ {
		spreadShards(few, many)
		windows := measure(few, many)
		parts := windows[1].against(windows[0])
		t.Logf("window %d, with %d dead rows, then with %d:\n%v\n%v", nth, fewRows, manyRows, parts[0], parts[1])
		isBounded := !slices.ContainsFunc(parts, comparison.exceedsBound)
		if nth > 1 && !isBounded {
			t.Errorf("ten times the dead rows cost %.1f times the buffers per idle second, and %.1f times per event", parts[0].growth(), parts[1].growth())
			return windows[1]
		}
		if isBounded && nth != 2 {
			return windows[1]
		}
	}
}

func (c comparison) exceedsBound() bool { return c.growth() > maxGrowth }

// requireOnePass lets each relay pass the dead rows about once after a change, in one statement or
// in many. Then a window must cost what the steady one did.
func (f *fleet) requireOnePass(what string, steady window, change func()) {
	const maxWindows = 4
	pass, expected, before := f.buffersOfOnePass(), f.expected, f.usage()
	change()
	// The rows of a writer that has committed are a drain, which has its own budget.
	extra := -int(float64(f.expected-expected) * (f.budget.buffers + f.budget.extraBuffers))
	f.awaitRelays()
	f.awaitEvents()
	extra += f.usage().since(before).buffers()
	hasReturned := false
	var parts []comparison
	for nth := 0; nth < maxWindows && !hasReturned; nth++ {
		parts = measure(f)[0].against(steady)
		for _, part := range parts {
			extra += max(0, part.measured.buffers()-int(part.baseline()))
		}
		hasReturned = !slices.ContainsFunc(parts, comparison.exceedsBound)
	}
	passes := float64(extra) / float64(pass)
	f.t.Logf("%s costs %.1f passes of %d buffers. Calls x buffers per call:%s", what, passes, pass, f.usage().since(before).table())
	assert.LessOrEqual(f.t, passes, maxPassesPerRelay*float64(len(f.relays)), "passes over the dead rows after %s", what)
	assert.True(f.t, hasReturned, "the cost does not return after %s:\n%v\n%v", what, parts[0], parts[1])
}

// buffersOfOnePass scans each partial index of the table from end to end. These are the indexes
// that relays search. The open transaction keeps the scans from marking any entry as dead.
func (f *fleet) buffersOfOnePass() (buffers int) {
	database.Exec(f.t, f.admin, "SET enable_seqscan = off; SET enable_bitmapscan = off; SET enable_sort = off; SET enable_incremental_sort = off; SET jit = off")
	defer database.Exec(f.t, f.admin, "RESET ALL")
	scans := database.Query[[]string](f.t, f.admin, `
		SELECT array_agg(format('SELECT FROM outbox WHERE %s ORDER BY %s', pg_get_expr(indpred, indrelid),
			(SELECT string_agg(pg_get_indexdef(indexrelid, n, true), ', ' ORDER BY n) FROM generate_series(1, indnkeyatts) AS n)))
		FROM pg_index WHERE indrelid = 'outbox'::regclass AND indpred IS NOT NULL`)
	type explained struct {
		Plan struct {
			Hit  int `json:"Shared Hit Blocks"`
			Read int `json:"Shared Read Blocks"`
		}
	}
	for _, scan := range scans {
		plan := database.Query[[]explained](f.t, f.admin, "EXPLAIN (ANALYZE, BUFFERS, TIMING OFF, FORMAT JSON) "+scan)[0].Plan
		buffers += plan.Hit + plan.Read
	}
	require.Greater(f.t, buffers, manyRows/4, "the open transaction keeps the dead rows")
	return buffers
}
