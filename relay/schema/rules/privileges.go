package rules

import (
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// SelectGrant blocks claims by shard for a role that may read only single columns.
func SelectGrant(f facts.Facts) []Finding {
	if f.Relation.MaySelect || !f.Layout.Columns[f.Mapping.ID].Readable { // Columns reports a role that may not even read the id.
		return nil
	}
	return []Finding{{
		Code: problem.PermissionDenied, Severity: Blocking,
		Message:    "the role has SELECT only on single columns, but claims by shard also read the system columns ctid and xmin",
		Advice:     "grant SELECT on the table",
		Statements: []string{ddl.GrantTable(f.Outbox, f.Server.Role)},
	}}
}

// DeleteGrant blocks if relays must delete rows as they publish them, and their role lacks DELETE.
func DeleteGrant(f facts.Facts) []Finding {
	if !f.DeletesAtOnce() || f.Relation.MayDelete {
		return nil
	}
	return []Finding{{
		Code: problem.PermissionDenied, Severity: Blocking, Details: []string{problem.DetailDelete},
		Message:    "the role lacks DELETE on the table, so relays cannot remove published rows",
		Advice:     "grant it, or set retention.policy to Keep",
		Statements: []string{ddl.GrantDelete(f.Table, f.Server.Role)},
	}}
}

const rowSecurityAdvice = "give the role a policy USING (true) and exempt it from restrictive policies, or give it BYPASSRLS"

// RowSecurity blocks if row security may keep the role from reading or updating some rows. The
// policies of a partition do not count, because relays name only its parent.
func RowSecurity(f facts.Facts) []Finding {
	fix := liftRestrictions(f.Server.Role, f.Table, f.Restrictions, "SELECT", "UPDATE")
	if fix == nil {
		return nil
	}
	return []Finding{{
		Code: problem.RowSecurity, Severity: Blocking, Advice: rowSecurityAdvice, Statements: fix,
		Message: "row security applies to the role: policies decide which events it sees, " +
			"and those that it does not see are never published",
	}}
}

// liftRestrictions returns the statements that exempt the role from row security, or nil if none of
// the commands is restricted. It prefers a policy, which opens the table to no other role.
func liftRestrictions(role string, table outbox.Table, restrictions []facts.Restriction, commands ...string) (fix []string) {
	policy := quoted(sqlstore.ObjectName(role, "_all_rows")) + " ON " + table.SQL()
	for _, r := range restrictions {
		switch {
		case !slices.Contains(commands, r.Command):
		case r.ByRestrictive:
			return []string{"ALTER TABLE " + table.SQL() + " DISABLE ROW LEVEL SECURITY;"}
		default:
			fix = []string{fmt.Sprintf("DROP POLICY IF EXISTS %s;\nCREATE POLICY %[1]s TO %s USING (true);", policy, quoted(role))}
		}
	}
	return fix
}

// SearchPath warns if other roles may create objects in a schema on the search path. It does not
// block, because a database created before PostgreSQL 15 grants CREATE on schema public to all
// roles. Relays do not choose a search_path themselves, because the application's triggers would
// inherit it.
func SearchPath(f facts.Facts) []Finding {
	var descriptions, statements []string
	for _, grant := range f.Related.SearchPathGrants {
		descriptions = append(descriptions, describeCreateGrant(grant))
		if !grant.Owns {
			statements = append(statements, revokeCreate(grant))
		}
	}
	if len(descriptions) == 0 {
		return nil
	}
	return []Finding{{
		Code: problem.SearchPathWritable, Severity: Warning, Statements: statements,
		Message: "roles other than the owner may create objects in a schema on the search path: " + list(descriptions) +
			". Their functions and operators could replace built-in ones and run as " + quoted(f.Server.Role),
		Advice: "revoke CREATE as the role that granted it, usually the owner of the schema or database; " +
			"if migrations need the grant, or the other role owns the schema, remove the schema from this role's search_path instead",
	}}
}

func describeCreateGrant(g facts.CreateGrant) string {
	if g.Database != "" {
		return grantee(g.Role) + " by creating the schema " + quoted(g.Schema)
	}
	return grantee(g.Role) + " in " + quoted(g.Schema)
}

func revokeCreate(g facts.CreateGrant) string {
	object := "SCHEMA " + quoted(g.Schema)
	if g.Database != "" {
		object = "DATABASE " + quoted(g.Database)
	}
	statement := "REVOKE CREATE ON " + object + " FROM " + grantee(g.Role)
	if g.Grantable {
		statement += " CASCADE" // The role may have passed the grant on.
	}
	return statement + ";"
}

func grantee(role string) string {
	if role == "" {
		return "PUBLIC"
	}
	return quoted(role)
}

// DefaultGrants warns if default privileges give other roles access to the outbox or the relays'
// own tables. A role that may insert can publish to any topic, and one that may read sees the
// payloads.
func DefaultGrants(f facts.Facts) []Finding {
	var roles, statements []string
	for _, grant := range f.Related.DefaultGrants {
		if !isIntended(grant, f.Server.Role) {
			roles = append(roles, grantee(grant.Role)+" ("+list(grant.Privileges)+")")
			statements = append(statements, "REVOKE ALL ON TABLE "+list(grant.Tables)+" FROM "+grantee(grant.Role)+";")
		}
	}
	if len(roles) == 0 {
		return nil
	}
	return []Finding{{
		Code: problem.DefaultGrants, Severity: Warning, Statements: statements,
		Message: "default privileges let other roles read or write the outbox or the relays' own tables: " + list(roles) +
			". A role that may insert into the outbox can publish any event",
		Advice: "revoke the privileges of each role that neither the application nor the relays use; " +
			"a role of the application needs only INSERT and SELECT. " +
			"A role that takes dumps must still read every table, so grant it pg_read_all_data first",
	}}
}

// isIntended guesses whether a grant is for the relays or the application. The catalog does not say
// which role is the application's, so it accepts one that logs in and inserts, if that role is the
// only writer or can change no event.
func isIntended(g facts.DefaultGrant, relayRole string) bool {
	if len(g.Logins) == 0 || slices.Contains(facts.WebRoles, g.Role) {
		return false
	}
	if slices.Contains(g.Logins, relayRole) {
		return true
	}
	mayInsert := slices.Contains(g.OnOutbox, "INSERT")
	mayChange := slices.ContainsFunc(g.OnOutbox, func(p string) bool { return p != "SELECT" && p != "INSERT" })
	return mayInsert && (!g.HasOtherWriters || !mayChange)
}
