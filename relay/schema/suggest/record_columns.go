package suggest

import (
	"context"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// ReadRecordColumns is the stage of a schema check that fills Facts.SuggestedColumns at a first
// takeover. Relays skip it, because they add no column, and would sample the table every few
// seconds.
func ReadRecordColumns(ctx context.Context, db *facts.Session, f facts.Facts) (facts.Facts, error) {
	roles := f.MissingInputs()
	if len(roles) == 0 || f.Caller.IsRelay || f.WasComplete() || f.IsStrippedByORM() {
		return f, nil
	}
	table, err := Read(ctx, db.Pool(), f.Table.SQL())
	if err != nil {
		return f, facts.UnlessDenied(err)
	}
	suggestion, _ := Guess(table, f.Use.Topic) // If it finds no mapping, it takes no column.
	f.SuggestedColumns = map[string]string{}
	for _, role := range roles {
		f.SuggestedColumns[role] = suggestion.columnFor(role)
	}
	return f, nil
}

// columnFor returns the existing column that the suggestion takes for a role such as "topic", or
// "". Where the suggestion asks, that is the likely answer.
func (s Suggestion) columnFor(role string) string {
	for _, e := range s.Entries {
		isForRole := e.Key == "mapping."+outbox.SettingOf(role) || (role == "topic" && e.Key == "topicFrom.template")
		if isForRole && e.column != nil {
			return e.column.Name
		}
	}
	return ""
}
