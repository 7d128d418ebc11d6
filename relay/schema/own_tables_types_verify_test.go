//go:build verify

//verify:check publishing/packages

package schema_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// Tables of earlier versions name the outbox by a regclass, and later ones by an oid.
func TestOwnTablesMayNameTheOutboxByEitherType(t *testing.T) {
	t.Parallel()
	d := newQueueWithJournal(t)
	for _, kind := range []string{"oid", "regclass"} {
		database.Exec(t, d.Owner, "ALTER TABLE relayfleet_journal ALTER outbox TYPE "+kind+"; ALTER TABLE relayfleet_crashes ALTER outbox TYPE "+kind)
		relay := schema.New(d.Open(t), d.Table, d.Mapping, exactlyOnce)
		require.NoError(t, relay.Check(t.Context()), kind)
		require.Empty(t, checkAll(t, relay).Findings, kind)
		shown, checked := apply(t, ownerChecker(t, d, exactlyOnce), false, "")
		require.Empty(t, shown, kind)
		require.Empty(t, checked.Findings, kind)
	}
}
