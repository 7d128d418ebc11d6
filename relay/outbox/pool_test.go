package outbox_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestLongStatementDoesNotHoldUpOthers(t *testing.T) {
	db := database.New(t).Open(t)
	for range 3 {
		_, release, err := db.Acquire(t.Context())
		require.NoError(t, err)
		t.Cleanup(release)
	}
	require.EqualValues(t, 3, db.Pool().Stat().AcquiredConns())
}
