package outbox_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestErrorsHaveDetailAndHintButNoData(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, "CREATE TABLE t (a text CHECK (length(a) < 3)); CREATE PUBLICATION p FOR TABLE t WHERE (a = '')")
	text := func(sql string) string {
		_, err := d.Owner.Exec(t.Context(), sql)
		require.Error(t, err)
		return outbox.Classify(fmt.Errorf("settle: %w", outbox.Classify(err))).Error()
	}
	require.Equal(t, `settle: ERROR: cannot delete from table "t" (SQLSTATE 42P10) `+
		"DETAIL: Column used in the publication WHERE expression is not part of the replica identity.", text("DELETE FROM t"))
	require.Contains(t, text("SELECT length(1)"), "HINT: ")
	require.NotContains(t, text("INSERT INTO t VALUES ('private')"), "private")
	require.NotContains(t, text("DO $$ BEGIN RAISE 'no' USING ERRCODE = '42501', DETAIL = 'private', HINT = 'private'; END $$"), "private")
}

func TestOnlyAGuardsFailedCastHasAReason(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	for text, want := range map[string]string{"relayfleet rolls back on purpose: it has ended": "it has ended", "a status": ""} {
		_, err := d.Owner.Exec(t.Context(), "SELECT $1::text::int4", text)
		require.Equal(t, want, outbox.GuardReason(err))
	}
}
