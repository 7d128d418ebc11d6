package sqlstore

import (
	"fmt"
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

// MayOverflowIndex says whether a value of the column can be too long for an index entry. Such an id
// stays out of our indexes: beside their other columns it would overflow before the primary key does.
func MayOverflowIndex(column outbox.Column) bool {
	const alwaysFit = 650 // characters of four bytes
	isText := column.Type == "text" || column.Type == "character varying"
	return isText && (column.Length <= 0 || column.Length > alwaysFit)
}

// Indexable is a column, or the expression that the planner puts in the place of a virtual
// one, which PostgreSQL cannot index.
func Indexable(shape outbox.Shape, name string) string {
	column := shape[name]
	if column.Virtual == "" {
		return Quoted(name)
	}
	expression := fmt.Sprintf("((%s)::%s)", column.Virtual, column.Base)
	if column.Length > 0 {
		// The implicit cast to varchar(n); the planner does not take an explicit one for the same.
		return fmt.Sprintf(`"varchar"(%s, %d, false)`, expression, column.Length+4)
	}
	return expression
}

// IndexName keeps within PostgreSQL's limit for names.
func IndexName(table outbox.Table, suffix string) string {
	const longest = 63 - len("_suspects")
	name := table.Name
	if len(name) > longest {
		name = strings.ToValidUTF8(name[:longest], "")
	}
	return name + "_" + suffix
}

// Probe is a statement as a relay sends it, with arguments that match no row:
// something to have a plan explained of, never to be run.
type Probe struct {
	// Name is that of its file.
	Name string
	SQL  string
	Args []any
	// Indexes are the names of those that it relies on, as Indexes and the others
	// name them; none: the key's.
	Indexes []string
	// Ordered is set if the statement must find its rows without a sort, because a sort would read all due rows. Some
	// statements sort the rows that they have taken afterwards.
	Ordered bool
}
