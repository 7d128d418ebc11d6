//go:build verify

//verify:check publishing/packages

package schema_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// applyWithNewMark requires that Apply accepts the changes only after the SQL that it prints.
func applyWithNewMark(t *testing.T, d database.Database, use schema.Use, changes schema.Changes) {
	t.Helper()
	refused, err := ownerChecker(t, d, use).Apply(t.Context(), changes)
	require.NoError(t, err)
	require.NotNil(t, refused.ChangedMark())
	for _, statement := range refused.ChangedMark().Statements {
		database.Exec(t, d.Owner, strings.ReplaceAll(statement, "WAS_RIGHT", "true"))
	}
	requireApplied(t, ownerChecker(t, d, use), changes)
}

func TestTableIsMovedToShardsOnPurpose(t *testing.T) {
	t.Parallel()
	t.Run("by mapping no status", func(t *testing.T) {
		d, use := newPreparedForShards(t)
		omitting := use
		omitting.OmitsStatus = true
		applyWithNewMark(t, d, omitting, schema.Changes{Role: d.Role})
		require.NoError(t, schema.New(d.Open(t), d.Table, d.Mapping, omitting).Check(t.Context()))
		require.NoError(t, schema.New(d.Open(t), d.Table, d.Mapping, use).Check(t.Context()), "a table that is served stays so")
	})
	t.Run("by a choice about the rows", func(t *testing.T) {
		d, use := newPreparedForShards(t)
		applyWithNewMark(t, d, use, schema.Changes{Role: d.Role, ExistingRows: schema.PublishRows})
		require.NoError(t, schema.New(d.Open(t), d.Table, d.Mapping, use).Check(t.Context()))

		database.Exec(t, d.Owner, "ALTER TABLE outbox ALTER next_attempt_at SET DEFAULT now()") // The table is moved back.
		requireMismatch(t, d, use, "Relayfleet")
	})
}
