package schema

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/report"
)

// defaultGrant is a row of check_default_grants.sql.
type defaultGrant struct {
	// Role is empty for PUBLIC.
	Role               string
	Privileges, Tables []string
	// OnOutbox are the role's privileges on the outbox, whatever gave them.
	OnOutbox        []string
	HasOtherWriters bool
	// Logins can log in and have the role's privileges, without being the table's owner.
	Logins []string
}

// webRoles are the roles of requests from the internet in Supabase and PostgREST.
var webRoles = []string{"anon", "authenticated", "web_anon"}

// isIntended guesses, because the catalog does not say which role is the application's: one that logs in and inserts, if
// it is the only writer or can change no event.
func (g defaultGrant) isIntended(relayRole string) bool {
	if len(g.Logins) == 0 || slices.Contains(webRoles, g.Role) {
		return false
	}
	mayChange := slices.ContainsFunc(g.OnOutbox, func(p string) bool { return p != "SELECT" && p != "INSERT" })
	return slices.Contains(g.Logins, relayRole) || slices.Contains(g.OnOutbox, "INSERT") && (!g.HasOtherWriters || !mayChange)
}

func (r *checkRun) defaultGrantsRead() outbox.Read {
	return outbox.NewRead(r.render("check_default_grants", nil),
		pgx.StrictNamedArgs{"table_oid": r.relation.OID, "own_tables": []uint32{r.crashes().OID, r.audit().OID, r.journal().OID}, "web_roles": webRoles})
}

// checkDefaultGrants warns because a role that may insert can publish to any topic, and one that may read sees the payloads.
func (r *checkRun) checkDefaultGrants(ctx context.Context) error {
	read := r.defaultGrantsRead()
	grants, err := queryRows[defaultGrant](ctx, r, read.SQL, read.Args...)
	var roles, statements []string
	for _, grant := range grants {
		if grant.isIntended(r.server.Role) {
			continue
		}
		role := createGrant{Role: grant.Role}.grantee()
		roles = append(roles, role+" ("+list(grant.Privileges)+")")
		statements = append(statements, "REVOKE ALL ON TABLE "+list(grant.Tables)+" FROM "+role+";")
	}
	if len(roles) > 0 {
		r.addFinding(Finding{
			Code: report.DefaultGrants, Severity: Warning, Statements: statements,
			Message: "default privileges let other roles read or write the outbox or the relays' own tables: " + list(roles) +
				". A role that may insert into the outbox can publish any event",
			Advice: "revoke the privileges of each role that neither the application nor the relays use; a role of the application needs only INSERT and SELECT",
		})
	}
	return err
}
