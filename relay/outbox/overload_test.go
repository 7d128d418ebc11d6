package outbox_test

import (
	"errors"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// An overloaded server cancels statements and refuses sessions.
func TestClassifyDetectsOverload(t *testing.T) {
	d := database.New(t)
	config := d.Config()
	config.StatementTimeout = time.Second
	db := database.Open(t, config)
	_, err := db.Pool().Exec(t.Context(), "SELECT pg_sleep(60)")
	require.True(t, outbox.Classify(db.HandleError(err)).Overload, err)

	super, err := database.Server.Connect(t.Context(), d.Name)
	require.NoError(t, err)
	defer super.Close(t.Context())
	database.Exec(t, super, "ALTER ROLE "+d.Role+" CONNECTION LIMIT 0")
	err = database.Open(t, d.Config()).Pool().Ping(t.Context())
	require.True(t, outbox.Classify(err).Overload, err)

	for _, other := range []error{io.EOF, errors.New("no")} {
		require.False(t, outbox.Classify(other).Overload, other)
	}
}
