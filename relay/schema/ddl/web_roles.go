package ddl

import (
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// withoutWebAccess extends the DDL that creates a table or a sequence, so that the roles get no
// access to it. The result is one statement, and thus one transaction even if it is pasted into
// psql.
func withoutWebAccess(create string, relation outbox.Table, roles []string) string {
	if len(roles) == 0 {
		return create
	}
	return doBlock("create_private", facts.Fragments{"Create": create, "Name": literal(relation.SQL()), "Roles": literals(roles)}) + "\n"
}

// migrationWithoutWebAccess does the same for the DDL of schema print, which any migration tool
// must be able to read. So the DDL stays outside the blocks, and no line within them ends in a
// semicolon, where some tools split.
func migrationWithoutWebAccess(create string, tables []outbox.Table) string {
	var names []string
	for _, table := range tables {
		names = append(names, table.SQL())
	}
	values := facts.Fragments{"Names": literals(names), "Roles": literals(facts.WebRoles)}
	return doBlock("note_existing", values) + "\n" + create + doBlock("revoke_created", values) + "\n"
}

func literals(texts []string) string {
	var all []string
	for _, text := range texts {
		all = append(all, literal(text))
	}
	return list(all)
}
