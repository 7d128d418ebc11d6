package schema_test

import (
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestNamesThatLookLikeParametersOrTemplatesStayText(t *testing.T) {
	t.Parallel()
	const odd = `@table_oid {{.Table}} $1 '\`
	d := database.NewEmpty(t, outbox.Table{Schema: odd, Name: odd})
	d.Mapping = settings.PresetRelayfleet.Mapping()
	d.Mapping.Status, d.Mapping.LeaseUntil, d.Mapping.InProgress = "s"+odd, "l"+odd, odd
	status := pgx.Identifier{d.Mapping.Status}.Sanitize()
	database.Exec(t, d.Owner, "CREATE TABLE "+d.Table.SQL()+" (id bigserial, event_id uuid, payload bytea, "+status+" text)")
	require.Empty(t, runPrintedFixes(t, d, byKey))

	database.Exec(t, d.Owner, "ALTER TABLE "+d.Table.SQL()+" ADD CHECK ("+status+" <> "+postgres.Literal(odd)+")")
	requireProblem(t, newChecker(d, d.Open(t)).Check(t.Context()), problem.StatusNotAllowed, "status")
}
