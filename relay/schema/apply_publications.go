package schema

import (
	"context"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// findPublications finds the logical replication publications that will include the plan's new
// tables or columns. The user is warned, because a subscriber that lacks these stops replicating.
// If the lookup fails, the plan gets a note instead of an error.
func (p *planner) findPublications(ctx context.Context) {
	created := p.newTables()
	if len(created)+len(p.altered) == 0 {
		return
	}
	publications, err := facts.ReadPublications(ctx, p.db)
	if err != nil {
		all := includedIn(facts.Publication{HasAllTables: true}, slices.Concat(created, p.altered))
		p.note("the publications of the database could not be read: " + err.Error() +
			". If one includes these tables, its subscribers need the same DDL: " + strings.Join(all, ", "))
	}
	for _, publication := range publications {
		found := report.Publication{
			Name:      sqlstore.Quoted(publication.Name),
			NewTables: includedIn(publication, created), AlteredTables: includedIn(publication, p.altered),
		}
		if len(found.NewTables)+len(found.AlteredTables) > 0 {
			p.Publications = append(p.Publications, found)
		}
	}
}

// newTables are the tables that the plan creates.
func (p *planner) newTables() (tables []outbox.Table) {
	f := p.facts
	if !f.Exists() {
		tables = append(tables, f.Table)
	}
	for _, name := range f.OwnTableNames() {
		if own := f.Own[name]; !own.Exists {
			tables = append(tables, own.Table)
		}
	}
	if f.Destinations.MayCreate {
		tables = append(tables, f.Destinations.Table)
	}
	return tables
}

func includedIn(publication facts.Publication, tables []outbox.Table) (names []string) {
	for _, table := range tables {
		if publication.Includes(table.Schema) {
			names = append(names, table.SQL())
		}
	}
	return names
}
