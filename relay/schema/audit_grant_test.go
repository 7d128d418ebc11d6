package schema_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestRelaysRoleCannotReadDiscardedEvents(t *testing.T) {
	t.Parallel()
	d := database.NewEmpty(t, publicOutbox)
	d.Mapping = settings.PresetQueue.Mapping()
	use := byShard
	use.Preset = "Queue"
	owner, checker := ownerChecker(t, d, use), schema.New(d.Open(t), d.Table, d.Mapping, use)
	relay := d.Connect(t, d.Role)
	requireNarrowGrant := func() {
		t.Helper()
		require.Empty(t, checkAll(t, checker).Findings)
		for _, column := range []string{"discarded_row", "previous_error", "reason", "requested_by"} {
			_, err := relay.Exec(t.Context(), "SELECT "+column+" FROM relayfleet_replay")
			require.ErrorContains(t, err, "permission denied", column)
		}
	}
	requireApplied(t, owner, schema.Changes{Role: d.Role})
	requireNarrowGrant()

	// Some stored formats lack outbox_name, and a GRANT that named it would fail.
	revoke := "REVOKE ALL ON relayfleet_replay FROM " + d.Role + ";"
	database.Exec(t, d.Owner, revoke+"ALTER TABLE relayfleet_replay DROP outbox_name")
	database.Exec(t, d.Owner, strings.Join(find(checkAll(t, checker), problem.AuditTableMissing).Statements, ""))
	requireNarrowGrant()
	database.Exec(t, d.Owner, revoke)
	requireApplied(t, owner, schema.Changes{Role: d.Role})
	requireNarrowGrant()
}

// Relays of the previous version replay only if the role may read the whole table.
func TestApplyKeepsSelectOnTheWholeAuditTable(t *testing.T) {
	t.Parallel()
	d := database.NewPreset(t, "Queue", publicOutbox)
	database.Exec(t, d.Owner, "REVOKE ALL ON relayfleet_replay FROM "+d.Role+"; GRANT SELECT, INSERT ON relayfleet_replay TO "+d.Role)
	require.Empty(t, checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, byShard)).Findings)

	requireApplied(t, ownerChecker(t, d, byShard), schema.Changes{Role: d.Role})
	require.Contains(t, grantedPrivileges(t, d), "SELECT ON TABLE relayfleet_replay")
}
