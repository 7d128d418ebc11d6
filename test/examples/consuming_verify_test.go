//go:build verify

//verify:check manual/examples

package examples

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	relayKills, eventsPerKill = 2, 150
	events                    = relayKills * eventsPerKill
)

// The trigger lets a test hold the consumer inside the transaction of an order, after its insert
// into the inbox.
const notifications = `
CREATE TABLE notifications (order_id bigint NOT NULL, note text);
CREATE FUNCTION hold() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_advisory_xact_lock(NEW.order_id); RETURN NEW; END $$;
CREATE TRIGGER hold BEFORE INSERT ON notifications FOR EACH ROW EXECUTE FUNCTION hold();
GRANT INSERT ON notifications TO app;`

const repeatedEffects = "SELECT order_id FROM notifications GROUP BY 1 HAVING count(*) > 1"

func TestInboxDropsDuplicatesUnderKills(t *testing.T) {
	needServers(t)
	s := newShop(t)
	s.execAs("owner", notifications+block(t, inboxBlock))
	s.deliverUnderKills()
	assert.Empty(t, s.column(repeatedEffects))
}

func TestEffectsRepeatWithoutInbox(t *testing.T) {
	needServers(t)
	s := newShop(t)
	// Without its key the inbox takes every event as new.
	s.execAs("owner", notifications+block(t, inboxBlock)+"ALTER TABLE inbox DROP CONSTRAINT inbox_pkey")
	s.deliverUnderKills()
	assert.NotEmpty(t, s.column(repeatedEffects))
}

func TestCleanupKeepsRecentIDs(t *testing.T) {
	needServers(t)
	s := emptyShop(t)
	s.execAs("owner", block(t, inboxBlock)+
		"INSERT INTO inbox VALUES ('c', 'old', now() - interval '31 days'), ('c', 'recent', now() - interval '29 days')")
	s.execAs("owner", block(t, cleanupBlock))
	require.Equal(t, []string{"recent"}, s.column("SELECT event_id FROM inbox"))
}

// deliverUnderKills requires that every event had its effect, and that both kinds of kills caused
// duplicates.
func (s *shop) deliverUnderKills() {
	t := s.t
	for round := range relayKills {
		s.exec(`INSERT INTO outbox (key, payload) SELECT $1 + n, '{"note": "paid"}' FROM generate_series(1, $2) AS n`, round*eventsPerKill, eventsPerKill)
		s.killRelayBeforeItSettles()
		s.publish()
	}
	records := len(s.records())
	require.Greater(t, records, events, "the relays published duplicates")

	deliveries := s.consumeUnderKills(records)
	t.Logf("%d events, %d records, %d deliveries", events, records, len(deliveries))
	require.Greater(t, len(deliveries), records, "the consumers read records again")
	require.Len(t, s.column("SELECT DISTINCT order_id FROM notifications"), events, "no event is lost")
}

func (s *shop) killRelayBeforeItSettles() {
	published := func() int64 {
		count, err := broker.Admin().Records(s.name)
		require.NoError(s.t, err)
		return count
	}
	before := published()
	// The relay can read rows, but not delete them.
	lock := s.execAs("owner", "BEGIN; LOCK TABLE outbox IN SHARE MODE")
	relay := s.relay().start(s.t)
	relay.await("the relay has published", func() bool { return published() > before })
	relay.kill()
	// A DELETE that waits for the lock would outlive its relay.
	s.exec("SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE datname = current_database() AND usename = 'relay'")
	lock.exec("ROLLBACK")
}

// consumeUnderKills kills the consumer inside three transactions, and lets a fourth consumer read
// to the end. It returns the position of each record that they finished.
func (s *shop) consumeUnderKills(records int) (deliveries []string) {
	const awaitedLock = "SELECT objid FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"
	example := s.as("app", python(s.t)).with("consumer.py", brokers(), s.name)
	locks := s.execAs("owner", "SELECT pg_advisory_lock(50), pg_advisory_lock(140), pg_advisory_lock(250)")
	for range 3 {
		consumer := example.start(s.t)
		consumer.await("the consumer is held", s.returnsRows(awaitedLock))
		consumer.kill()
		locks.exec("SELECT pg_advisory_unlock(objid::bigint) FROM (" + awaitedLock + ") AS awaited")
		deliveries = append(deliveries, positions(consumer)...)
	}
	consumer := example.start(s.t)
	consumer.await("every record is read", func() bool { return distinct(append(positions(consumer), deliveries...)) == records })
	consumer.kill()
	return append(deliveries, positions(consumer)...)
}

func positions(consumer *process) (found []string) {
	for _, line := range lines(consumer.stdout()) {
		if fields := strings.Fields(line); len(fields) == 3 {
			found = append(found, fields[1])
		}
	}
	return found
}

func distinct(values []string) int {
	seen := map[string]bool{}
	for _, value := range values {
		seen[value] = true
	}
	return len(seen)
}
