package schema

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/report"
)

func (r *checkRun) checkReplicaIdentity(ctx context.Context) error {
	names, statements, err := r.missingReplicaIdentities(ctx, r.relation.OID)
	if len(names) > 0 {
		r.addFinding(Finding{
			Code: report.ReplicaIdentityMissing, Severity: Blocking, Statements: statements,
			Message: "PostgreSQL refuses to update or delete rows of a published table without a replica identity: " + list(names),
			Advice:  "set a replica identity, or let the publication publish only inserts",
		})
	}
	return err
}

// missingReplicaIdentities covers a table and its partitions.
func (r *checkRun) missingReplicaIdentities(ctx context.Context, oid uint32) (names, fix []string, err error) {
	type published struct {
		Name, Publication string
		HasPrimaryKey     bool
	}
	tables, err := queryRows[published](ctx, r, r.render("check_replica_identity", nil), pgx.StrictNamedArgs{"table_oid": oid})
	for _, table := range tables {
		identity := "FULL"
		if table.HasPrimaryKey {
			identity = "DEFAULT"
		}
		names = append(names, table.Name+" in publication "+quoted(table.Publication))
		fix = append(fix, fmt.Sprintf("ALTER TABLE %s REPLICA IDENTITY %s;", table.Name, identity))
	}
	return names, fix, err
}
