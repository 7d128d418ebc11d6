package rows

import (
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
)

// Index is an index that a statement relies on.
type Index struct {
	// Name is its name, not quoted; Create the statement that makes it.
	Name, Create string
	// Serves says which statements need it, in one phrase.
	Serves string
}

// Indexes are all that the statements rely on. The zero Layout stands for a preset's table.
func (c Config) Indexes(l Layout) []Index {
	if l.Shape == nil && c.Mapping.InProgress == "" { // Token is the only preset with a text id.
		l.Shape = outbox.Shape{c.Mapping.ID: {Type: "text"}}
	}
	indexes := []Index{c.index(l, "queue", "claims and the backlog")}
	if c.Mapping.Counter() != "" {
		indexes = append(indexes, c.index(l, "suspects", "claims of suspected poison events"))
	}
	if c.Mapping.Failed != "" {
		indexes = append(indexes, c.index(l, "failed", "FAILED rows"))
	}
	indexes = append(indexes, c.KeyIndexes(l)...)
	if c.Order.ByPriority {
		indexes = append(indexes, c.index(l, "priority", "claims by priority"))
	}
	if c.Retention != nil {
		indexes = append(indexes, c.index(l, "retention", "the deletion of published rows"))
	}
	return indexes
}

// KeyIndexes are those of Indexes that ordering by key adds.
func (c Config) KeyIndexes(l Layout) (indexes []Index) {
	if c.Order.ByKey {
		indexes = append(indexes, c.index(l, "ordered", "claims in the order of keys"))
	}
	if c.Order.ByKey && c.Order.Halt && c.Mapping.Failed != "" {
		indexes = append(indexes, c.index(l, "halted", "keys that a FAILED event halts"))
	}
	return indexes
}

func (c Config) index(l Layout, suffix, serves string) Index {
	m, name := c.Mapping, indexName(c.Table, suffix)
	values := c.sqlValues(l).with(sqlValues{
		"Index": quoted(name), "Table": c.Table.SQL(),
		"OrderKey": l.orderKey(indexable(l.Shape, m.Key)), "Priority": indexable(l.Shape, m.Priority),
	})
	return Index{name, templates.Render("index_"+suffix, values), serves}
}

// orderKey is what ordering groups rows by. An index entry holds about 2,700 bytes, so an index on
// the key itself would reject the INSERT of a longer one. Two keys with one 64-bit hash are ordered as one.
func (l Layout) orderKey(key string) string {
	if l.PlainKeys {
		return key
	}
	return "hashtextextended(" + key + "::text, 0)"
}

// MayOverflowIndex says whether a value of the column can be too long for an index entry. Such an id
// stays out of our indexes: beside their other columns it would overflow before the primary key does.
func MayOverflowIndex(column outbox.Column) bool {
	const alwaysFit = 650 // characters of four bytes
	isText := column.Type == "text" || column.Type == "character varying"
	return isText && (column.Length <= 0 || column.Length > alwaysFit)
}

// indexable is a column, or the expression that the planner puts in the place of a virtual
// one, which PostgreSQL cannot index.
func indexable(shape outbox.Shape, name string) string {
	column := shape[name]
	if column.Virtual == "" {
		return quoted(name)
	}
	expression := fmt.Sprintf("((%s)::%s)", column.Virtual, column.Base)
	if column.Length > 0 {
		// The implicit cast to varchar(n); the planner does not take an explicit one for the same.
		return fmt.Sprintf(`"varchar"(%s, %d, false)`, expression, column.Length+4)
	}
	return expression
}

// indexName keeps within PostgreSQL's limit for names.
func indexName(table outbox.Table, suffix string) string {
	const longest = 63 - len("_suspects")
	name := table.Name
	if len(name) > longest {
		name = strings.ToValidUTF8(name[:longest], "")
	}
	return name + "_" + suffix
}

// Indexes are those that a preset's table needs without ordering and retention.
func Indexes(table outbox.Table, m outbox.Mapping) []Index {
	return Config{Table: table, Mapping: m}.Indexes(Layout{})
}

// OrderIndexes are what an order adds to Indexes.
func OrderIndexes(table outbox.Table, m outbox.Mapping, o Order) []Index {
	return slices.Delete(Config{Table: table, Mapping: m, Order: o}.Indexes(Layout{}), 0, len(Indexes(table, m)))
}

// RetentionIndex is what retention adds to Indexes.
func RetentionIndex(table outbox.Table, m outbox.Mapping, r Retention) Index {
	all := Config{Table: table, Mapping: m, Retention: &r}.Indexes(Layout{})
	return all[len(all)-1]
}

// CreateIndexes are the statements of Indexes.
func CreateIndexes(table outbox.Table, m outbox.Mapping) string {
	var text strings.Builder
	for _, index := range Indexes(table, m) {
		fmt.Fprintf(&text, "%s\n", index.Create)
	}
	return text.String()
}
