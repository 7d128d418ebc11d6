package tables

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestNoEditResendsSkipsOrDeletesRows(t *testing.T) { runEditHistories(t, 0, 4, 8) }

func runEditHistories(t *testing.T, firstSeed uint64, count, steps int) {
	t.Helper()
	buildProgram(t)
	for n := range uint64(count) {
		seed := firstSeed + n
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			h := &editHistory{user: newUser(t), random: rand.New(rand.NewPCG(seed, 0))}
			start := takeovers[seed%uint64(len(takeovers))]
			h.takeOver(start)
			h.loseRetention()
			for range steps {
				h.step()
			}
			if start.ignoresWarning {
				h.ignoreWarning()
			}
			h.finish()
		})
	}
}

// manifest holds the settings that histories edit. An empty value is a line that is lost.
type manifest struct {
	inRows                      bool
	sentAt, failedAt            string
	status, ready, sent, failed string
	retention                   string
}

func (m manifest) lines() string {
	entries := func(pairs ...string) string {
		var set []string
		for pair := range slices.Chunk(pairs, 2) {
			if pair[1] != "" {
				set = append(set, pair[0]+": "+pair[1])
			}
		}
		return "{" + strings.Join(set, ", ") + "}"
	}
	columns := []string{"topic", "''", "headers", "''", "sentAt", m.sentAt, "failedAt", m.failedAt}
	mapping := entries("columns", entries(columns...))
	if m.inRows { // Claims in rows need defaults in these two columns, which claims by shard refuse.
		columns = append(columns, "status", m.status, "nextAttemptAt", "due_at", "attempts", "tries")
		mapping = entries("preset", "Relayfleet", "columns", entries(columns...), "statuses", entries("ready", m.ready, "sent", m.sent, "failed", m.failed))
		mapping += "\nordering: {mode: None}"
	}
	return "mapping: " + mapping + "\n" + m.retention
}

// fitsTheApplication says whether the mark calls the application's new rows waiting. A user who
// reads the question confirms no other.
func (m manifest) fitsTheApplication() bool {
	if m.inRows {
		return m.ready == "OPEN" && m.status != "" && m.failed != "DONE"
	}
	return m.sentAt != "touched_at" && m.failedAt != "touched_at"
}

const (
	deleteRows      = "retention: {policy: Delete}"
	deleteRowsLater = "retention: {policy: Delete, sentSeconds: 3600}"
)

type takeover struct {
	inRows        bool
	sentAt, flags string
	// mistake is a wrong first manifest, which the user corrects after an apply.
	mistake *manifest
	// ignoresWarning ends the history with ignoreWarning, which is too slow for all of them.
	ignoresWarning bool
}

var takeovers = []takeover{
	{sentAt: "processed_at", flags: publishRows, ignoresWarning: true},
	{inRows: true, flags: publishRows},
	{sentAt: "is_done", flags: publishRows},
	{sentAt: "processed_at", flags: publishRows, mistake: &manifest{sentAt: "touched_at", retention: deleteRows}},
	{inRows: true, flags: publishRows, mistake: &manifest{inRows: true, status: "phase", ready: "DONE", sent: "OPEN"}, ignoresWarning: true},
	{inRows: true, flags: publishRows, mistake: &manifest{inRows: true, status: "phase", ready: "OPEN", failed: "DONE"}},
	{sentAt: "is_done", flags: publishRows, mistake: &manifest{inRows: true, status: "phase"}},
	{flags: skipRows},
	{sentAt: "processed_at"},
	{inRows: true, sentAt: "processed_at"},
}

// oldRows is the number of rows that the previous publisher has sent.
const oldRows = 10

// editHistory is a table whose user keeps editing the settings.
type editHistory struct {
	*user
	random *rand.Rand
	// flags are those of the first apply, which stay in the user's script.
	flags string
	// accepted is the latest manifest for which apply has succeeded.
	current, accepted manifest
	inserted          int
	// keepsRows says that the retention which the table should have stored keeps published rows.
	keepsRows bool
	// hasChosenDelete says that apply or a relay has once accepted a written Delete.
	hasChosenDelete bool
	// isServedByShard says that a relay has claimed by shard.
	isServedByShard bool
}

// mayDelete says whether the user has asked for published rows to be deleted at once.
func (h *editHistory) mayDelete() bool {
	deletesByDefault := h.current.retention == "" && h.hasChosenDelete && !h.keepsRows
	return !h.current.inRows && (h.current.retention == deleteRows || deletesByDefault)
}

// noteRetention checks a command's verdict on the retention, and remembers an accepted answer.
// Claims in rows store none, and on a table that relays serve, only a relay stores a first one.
func (h *editHistory) noteRetention(command, said string, err error) {
	isLost := !h.current.inRows && h.current.retention == "" && h.keepsRows
	if !isLost {
		require.NotContains(h.t, said, lacksRetention)
	}
	require.False(h.t, isLost && err == nil, "settings without a retention were accepted")
	if err == nil && !h.current.inRows && h.current.retention != "" {
		awaitsRollout := command != drain && h.isServedByShard && !h.keepsRows
		h.keepsRows = h.current.retention != deleteRows && !awaitsRollout
		h.hasChosenDelete = h.hasChosenDelete || h.current.retention == deleteRows
	}
}

func (h *editHistory) takeOver(start takeover) {
	h.sql(`CREATE TABLE outbox (` + eventColumns + `, key text DEFAULT 'k', created_at timestamptz NOT NULL DEFAULT now(), touched_at timestamptz,
		phase text NOT NULL DEFAULT 'OPEN', stage text NOT NULL DEFAULT 'OPEN', processed_at timestamptz, is_done boolean NOT NULL DEFAULT false)`)
	h.insert(oldRows)
	h.sql("UPDATE outbox SET phase = 'DONE', processed_at = now(), is_done = true")
	h.flags = start.flags
	if start.mistake != nil {
		h.write(*start.mistake)
		h.run(apply + h.flags)
		h.insert(2)
	}
	h.write(manifest{inRows: start.inRows, sentAt: start.sentAt, status: "phase", ready: "OPEN", sent: "DONE", retention: keepRows})
	if start.mistake != nil {
		require.True(h.t, h.runSQLOfChangedMark(wasWrong))
	}
	h.mustApply()
	if h.flags == "" { // Otherwise the first relay would ask about the columns that new rows have set.
		h.run(drain)
	}
	h.drain()
	require.Len(h.t, h.sent(), h.inserted, "the takeover has failed")
}

func (h *editHistory) insert(count int) {
	h.sql(fmt.Sprintf("INSERT INTO outbox (payload, touched_at) SELECT n, now() FROM generate_series(%d, %d) AS n", h.inserted+1, h.inserted+count))
	h.inserted += count
}

func (h *editHistory) write(m manifest) {
	h.current = m
	h.configure(m.lines())
	h.t.Log("settings:", m.lines())
}

func (h *editHistory) oneOf(values ...string) string { return values[h.random.IntN(len(values))] }

// loseRetention makes the edit that a short history would often miss.
func (h *editHistory) loseRetention() {
	m := h.accepted
	m.retention = ""
	h.write(m)
	h.apply()
	h.drain()
}

func (h *editHistory) step() {
	h.edit()
	if h.random.IntN(4) > 0 && !h.apply() && h.random.IntN(2) == 0 {
		h.confirm()
	}
	if h.random.IntN(3) > 0 {
		h.drain()
	}
}

// edit changes one setting. Mostly the user has first corrected what apply has refused.
func (h *editHistory) edit() {
	m := h.accepted
	if h.random.IntN(4) == 0 {
		m = h.current
	}
	switch choice := h.random.IntN(8); {
	case choice == 0:
		m.inRows = !m.inRows
	case choice <= 2:
		m.retention = h.oneOf("", keepRows, deleteRows, deleteRowsLater)
	case m.inRows && choice <= 4:
		m.status = h.oneOf("", "phase", "stage", "phse")
	case m.inRows && choice == 5:
		m.ready, m.sent = h.oneOf("", "OPEN", "OPNE", "DONE"), h.oneOf("", "DONE", "DNOE")
	case m.inRows:
		m.sent, m.failed = h.oneOf("", "DONE"), h.oneOf("", "DEAD", "DONE")
	case choice == 3:
		m.failedAt = h.oneOf("", "faild_at", "processed_at", "touched_at")
	default:
		m.sentAt = h.oneOf("", "processed_at", "processd_at", "is_done", "touched_at")
	}
	h.write(m)
}

func (h *editHistory) apply() (succeeds bool) {
	const countObjects = "SELECT (SELECT count(*) FROM pg_attribute) + (SELECT count(*) FROM pg_index)"
	before, command := database.Query[int](h.t, h.db, countObjects), h.oneOf(apply, provision)+h.flags
	_, said, err := h.try(command)
	h.t.Log(command, err)
	h.noteRetention(command, said, err)
	if err == nil {
		h.accepted = h.current
	} else if strings.Contains(said, "what marks a row as published") {
		require.Equal(h.t, before, database.Query[int](h.t, h.db, countObjects), "a refusal has changed the table")
	}
	return err == nil
}

// confirm runs the SQL that the check prints for a changed mark, if there is any.
func (h *editHistory) confirm() {
	if h.accepted.inRows && !h.current.inRows && h.current.retention == "" {
		require.Empty(h.t, h.sqlOfChangedMark(), "the move to shards has not asked for a retention")
		h.current.retention = keepRows
		h.write(h.current)
	}
	if !h.current.fitsTheApplication() || !h.runSQLOfChangedMark(wasRight) {
		return
	}
	if h.current.inRows && h.flags == skipRows { // Apply says that this flag has to go.
		h.flags = ""
	}
	if h.accepted.inRows && !h.current.inRows { // Claims by shard ask about unmapped columns the first time.
		h.flags = publishRows
	}
	if !h.current.inRows && h.current.retention == "" && h.keepsRows { // Apply names the line to write.
		h.current.retention = keepRows
		h.write(h.current)
	}
	h.mustApply()
}

func (h *editHistory) mustApply() {
	_, said := h.run(apply + h.flags)
	h.noteRetention(apply, said, nil)
	h.accepted = h.current
}

// ignoreWarning gives a relay a mark that calls new events published, without an apply. All rows
// are older than the retention, and the relay runs beyond the 15 s after which it first purges.
func (h *editHistory) ignoreWarning() {
	h.finish()
	m := h.accepted
	m.retention, m.sentAt, m.ready, m.sent = deleteRowsLater, "touched_at", "OPNE", "OPEN"
	if m.failedAt == m.sentAt { // A relay does not start with one column in both roles.
		m.failedAt = ""
	}
	h.write(m)
	h.insert(2)
	h.sql("UPDATE outbox SET touched_at = now() - interval '2 days'")
	before := h.rowsAsJSON()
	_, log := h.run("timeout --foreground --preserve-status 19 " + strings.NewReplacer("exec ", "", " --drain", "").Replace(drain))
	require.Equal(h.t, before, h.rowsAsJSON(), "rows were deleted")
	require.Contains(h.t, log, "Retention deletes no marked row")
	h.noteRetention(drain, log, nil)
}

// drain lets the application write and a relay work, and checks what that has sent and deleted.
func (h *editHistory) drain() {
	h.insert(2)
	rows := func() []string {
		return strings.Fields(database.Query[string](h.t, h.db, "SELECT COALESCE(string_agg(payload, ' '), '') FROM outbox"))
	}
	rowsBefore, sentBefore := rows(), h.sent()
	_, said, err := h.try(drain)
	h.noteRetention(drain, said, err)
	h.isServedByShard = h.isServedByShard || (err == nil && !h.current.inRows)
	sent, left := h.sent(), rows()
	sentNow := sent[len(sentBefore):]
	h.t.Log("drain:", sentNow, err)
	require.Len(h.t, slices.Compact(slices.Sorted(slices.Values(sent))), len(sent), "rows were sent again")
	for _, row := range rowsBefore {
		mayBeDeleted := h.mayDelete() && slices.Contains(sentNow, row)
		require.True(h.t, mayBeDeleted || slices.Contains(left, row), "row %s was deleted", row)
	}
	// Relays that only warn of their mark leave no evidence of it, so I16 needs the warning heeded.
	if len(sentNow) > 0 && h.current != h.accepted && !h.apply() {
		h.confirm()
	}
}

// sent returns the payloads that have been published, including those of the previous publisher.
func (h *editHistory) sent() (payloads []string) {
	for n := range oldRows {
		payloads = append(payloads, strconv.Itoa(n+1))
	}
	for _, record := range h.records() {
		payloads = append(payloads, strings.Fields(record)[1])
	}
	return payloads
}

func (h *editHistory) finish() {
	if h.accepted.retention == "" && h.keepsRows { // A relay has stored a later answer.
		h.accepted.retention = keepRows
	}
	h.write(h.accepted)
	h.drain()
	require.Len(h.t, h.sent(), h.inserted, "rows were never sent")
}
