package rows

import (
	"embed"
	"slices"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

//go:embed sql/*.sql
var sqlFiles embed.FS

var templates = sqlstore.ParseTemplates(sqlFiles)

// These flags vary the claim statements once a row has made one of them fail; see refusing_search.go.
const (
	// passesOver leaves out the rows of @passed_over.
	passesOver = "PassesOver"
	// listsOnly returns the rows that the claim would take, and changes none.
	listsOnly = "ListsOnly"
)

func (c Config) dialect() sqlstore.Dialect {
	return sqlstore.Dialect{Templates: templates, Values: c.sqlValues}
}

func (c Config) sqlValues(l sqlstore.Layout) sqlstore.Values {
	m, keyType := c.Mapping, "bigint"
	if l.PlainKeys {
		keyType = l.Shape[m.Key].Type
	}
	return sqlstore.Config(c).Values(l).With(c.statuses()).With(sqlstore.Values{
		"Status": l.Shape.Comparable(m.Status), "KeyType": sqlstore.CastName(keyType),
		"OrderKey": c.orderKey(l, "o."+sqlstore.Quoted(m.Key)), "EarlierKey": c.orderKey(l, "e."+sqlstore.Quoted(m.Key)),
		"LeaseTime": l.Shape.Time(m.LeaseUntil), "DueTime": l.Shape.Time(m.NextAttemptAt),
		passesOver: false, listsOnly: false,
	})
}

func (c Config) statuses() sqlstore.Values {
	m := c.Mapping
	return sqlstore.QuoteAll(outbox.Literal, map[string]string{
		"Ready": m.Ready, "InProgress": m.InProgress, "Sent": m.Sent, "Failed": m.Failed, "Claimed": m.ClaimedStatus(),
		"ReadyOrInProgress": arrayOf(m.Ready, m.InProgress), "Unpublished": arrayOf(m.Ready, m.InProgress, m.Failed),
		"Deletable": arrayOf(c.deletableStatuses()...),
	})
}

func (c Config) deletableStatuses() []string {
	if c.Retention == nil || len(c.Retention.Statuses) == 0 {
		return []string{c.Mapping.Sent}
	}
	return c.Retention.Statuses
}

// arrayOf is the text of an array of the values that are not empty.
func arrayOf(values ...string) string {
	return outbox.ArrayText(slices.DeleteFunc(slices.Clone(values), func(v string) bool { return v == "" }))
}
