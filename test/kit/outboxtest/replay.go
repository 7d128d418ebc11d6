package outboxtest

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// replayWakesRelays has a database of its own, because it revokes a function.
func replayWakesRelays(t *testing.T, subject Subject) {
	o := NewOutbox(t, subject.Preset)
	r := fixture{o, subject, o.Open(t)}.relay()
	r.Refuse["a1"], r.Refuse["b1"] = Fail, Fail
	o.Insert("a1 b1 c1")
	r.Await("c1")

	listener := o.Connect(t, o.Role)
	database.Exec(t, listener, fmt.Sprintf("LISTEN relayfleet_%d", database.Query[uint32](t, o.Owner, "SELECT 'outbox'::regclass::oid")))
	require.Equal(t, 1, r.Replay(sqlstore.Selection{Keys: []string{"a"}}))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	heard, err := listener.WaitForNotification(ctx)
	require.NoError(t, err)
	require.Empty(t, heard.Payload)

	super, err := o.Server.Connect(t.Context(), o.Name)
	require.NoError(t, err)
	defer super.Close(t.Context())
	database.Exec(t, super, "REVOKE EXECUTE ON FUNCTION pg_notify(text, text) FROM PUBLIC")
	require.Equal(t, 1, r.Replay(sqlstore.Selection{}), "a failed notification fails no replay")
	r.Await("a1 b1")
}
