package schema_test

import (
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

// grantedPrivileges lists the role's privileges in the syntax of GRANT and REVOKE.
func grantedPrivileges(t *testing.T, d database.Database) []string {
	t.Helper()
	found, err := d.Owner.Query(t.Context(), `
		SELECT format('%s ON DATABASE %I', a.privilege_type, o.datname)
		FROM pg_database AS o, aclexplode(o.datacl) AS a WHERE a.grantee = $1::text::regrole
		UNION ALL SELECT format('%s ON SCHEMA %I', a.privilege_type, o.nspname)
		FROM pg_namespace AS o, aclexplode(o.nspacl) AS a WHERE a.grantee = $1::text::regrole
		UNION ALL SELECT format('%s ON TABLE %s', a.privilege_type, o.oid::regclass)
		FROM pg_class AS o, aclexplode(o.relacl) AS a WHERE a.grantee = $1::text::regrole
		UNION ALL SELECT format('%s (%I) ON TABLE %s', a.privilege_type, o.attname, o.attrelid::regclass)
		FROM pg_attribute AS o, aclexplode(o.attacl) AS a WHERE a.grantee = $1::text::regrole`, d.Role)
	require.NoError(t, err)
	all, err := pgx.CollectRows(found, pgx.RowTo[string])
	require.NoError(t, err)
	return all
}

// The printed grants are sufficient, and the check names each one that is revoked.
func TestEachMissingGrantIsReported(t *testing.T) {
	t.Parallel()
	for preset := range effort.Only(tableNames, "Queue") {
		t.Run(preset, func(t *testing.T) {
			t.Parallel()
			d := database.NewEmpty(t, outbox.Table{Schema: "public", Name: "outbox"})
			mapping, _ := settings.LookupPreset(preset)
			use := schema.Use{Order: sqlstore.Order{ByKey: mapping.ByShard()}, Retention: &sqlstore.Retention{Window: time.Hour}, ProtectsDestination: true}
			printed, err := tablesql.Print(preset, d.Table, d.Role, use)
			require.NoError(t, err)
			database.Exec(t, d.Owner, printed)
			check := func() (schema.Report, error) {
				db := d.Open(t)
				defer db.Close()
				return schema.New(db, d.Table, mapping, use).CheckAll(t.Context())
			}
			report, err := check()
			require.NoError(t, err)
			require.Empty(t, report.Findings)
			for _, grant := range grantedPrivileges(t, d) {
				database.Exec(t, d.Owner, "REVOKE "+grant+" FROM "+d.Role)
				report, err := check()
				requireMissingGrant(t, mapping, grant, report, err)
				database.Exec(t, d.Owner, "GRANT "+grant+" TO "+d.Role)
			}
		})
	}
}

func requireMissingGrant(t *testing.T, m outbox.Mapping, grant string, checked schema.Report, err error) {
	t.Helper()
	if strings.HasPrefix(grant, "CONNECT") {
		requireProblem(t, err, problem.PermissionDenied)
		return
	}
	require.NoError(t, err, grant)
	if grant == "SELECT ON TABLE relayfleet_destination" { // PUBLIC has it too.
		require.Empty(t, checked.Findings)
		return
	}
	require.Len(t, checked.Findings, 1, grant)
	found := checked.Findings[0]
	switch {
	case strings.HasSuffix(grant, "relayfleet_replay"):
		require.Equal(t, problem.AuditTableMissing, found.Code, grant)
	case strings.HasSuffix(grant, "relayfleet_destination"):
		require.Equal(t, problem.DestinationTableMissing, found.Code, grant)
	case strings.HasSuffix(grant, "_seq"):
		require.Equal(t, problem.SequenceUnverified, found.Code, grant)
	case strings.HasPrefix(grant, "DELETE"):
		require.Equal(t, problem.DeleteDenied, found.Code, grant)
	default:
		require.Equal(t, problem.PermissionDenied, found.Code, grant)
	}
	if column, ok := strings.CutPrefix(grant, "UPDATE ("); ok {
		column, _, _ = strings.Cut(column, ")")
		require.Len(t, found.Details, 1)
		for _, mapped := range m.MappedColumns() {
			if mapped.Role == found.Details[0] {
				require.Equal(t, column, mapped.Column)
			}
		}
	}
}
