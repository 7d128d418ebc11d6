package tables

import (
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

var printedUpdate = regexp.MustCompile(`(?m)^UPDATE [^;]+;`)

func TestRepublishWaitsUntilOldRowsAreNumbered(t *testing.T) {
	buildProgram(t)
	const (
		republish = `relayfleet failed replay --config relay.yaml --republish --until "$(date -u +%FT%T.%NZ)" --reason test --requested-by test`
		mapping   = keepRows + "\nmapping: {columns: {sequence: Number}}"
	)
	u := newUser(t)
	u.sql(`CREATE TABLE outbox (id bigint PRIMARY KEY, event_id uuid NOT NULL DEFAULT gen_random_uuid(), key text DEFAULT 'k',
			payload text NOT NULL, created_at timestamptz NOT NULL DEFAULT now(), sent_at timestamptz);
		INSERT INTO outbox (id, payload, sent_at) VALUES (2, 'b', now()), (3, 'c', now()), (1, 'a', now())`)
	u.configure(mapping + "\nordering: {mode: Key}")
	u.run(apply)
	u.sql("INSERT INTO outbox (id, payload, sent_at) VALUES (4, 'd', now())")

	out, said := u.run(republish + " --id 4")
	require.NotContains(t, out+said, "number", "only selected rows count")
	u.refused(republish)
	said = u.refused(republish + " --execute")
	require.Contains(t, said, `by "created_at", and then by "id"`)
	update := printedUpdate.FindString(said)

	u.configure(mapping + "\nordering: {mode: None}")
	u.run(republish)

	// This is the command of an OutboxReplay's Job.
	u.configure(mapping + "\nordering: {mode: Key}\nreplay: {name: again, republish: true, execute: true, reason: test, requestedBy: test, " +
		"selection: {failedBefore: '" + time.Now().UTC().Format(time.RFC3339Nano) + "'}}")
	ended := make(chan error, 1)
	go func() {
		_, _, err := u.try("exec relayfleet replay --config relay.yaml --listen= > job.log 2>&1")
		ended <- err
	}()
	log, _ := u.run("until grep -qs '^WHERE' job.log; do sleep 0.1; done; cat job.log")
	require.Equal(t, update, printedUpdate.FindString(log))
	require.Zero(t, database.Query[int](t, u.db, "SELECT count(*) FROM outbox WHERE sent_at IS NULL"))
	u.sql(update)
	require.NoError(t, <-ended)

	u.configure(mapping + "\nordering: {mode: Key}")
	u.run(drain)
	require.Equal(t, []string{"k a", "k b", "k c", "k d"}, u.records())
}
