package outboxtest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

var tableChanges = []testCase{
	{"a late commit keeps its place", lateCommit},
	{"an explicit low id is delivered", explicitID},
	{"a settle after TRUNCATE spares the new rows", truncated},
	{"a restored table is delivered again", restored},
}

func lateCommit(t *testing.T, f fixture) {
	r := f.relay()
	late := f.Begin(InsertSQL("a1"))
	f.Insert("b1 b2")
	r.Await("b1 b2")
	database.Exec(t, late, "COMMIT")
	f.Insert("a2")
	r.Await("a1 a2")
}

func explicitID(_ *testing.T, f fixture) {
	r := f.relay()
	f.Insert("a1 a2")
	r.Await("a1 a2")
	f.Exec(InsertWithIDSQL(-7, "a3"))
	r.Await("a3")
}

func truncated(t *testing.T, f fixture) {
	const truncate = "TRUNCATE outbox RESTART IDENTITY"
	r := f.relay()
	for _, settlement := range []event.Settlement{Sent, Fail} {
		f.Exec(truncate)
		f.Insert("a1 a2")
		r.Await("a1 a2")
		f.Insert("a3")
		b := r.Claim()
		f.Exec(truncate)
		f.Insert("a4 a5 a6 a7")
		require.Equal(t, 1, r.Settle(b, settlement).Unchanged())
		r.Finish(b)
		r.Await("a4 a5 a6 a7")
	}
}

func restored(_ *testing.T, f fixture) {
	r := f.relay()
	f.Insert("a1 b1 a2")
	f.Exec("CREATE TEMPORARY TABLE backup AS TABLE outbox")
	r.Await("a1 a2 b1")
	f.Exec("TRUNCATE outbox; INSERT INTO outbox OVERRIDING SYSTEM VALUE TABLE backup")
	f.Insert("a3")
	r.Await("a1 a2 a3 b1")
}
