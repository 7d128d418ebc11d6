package facts

import (
	"embed"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

//go:embed sql/*.sql
var sqlFiles embed.FS

var templates = postgres.ParseTemplates(sqlFiles)

// Fragments are the pieces of SQL that a template inserts, already quoted.
type Fragments map[string]any

// Statements returns the queries of checks for a table, with <placeholders> for the parts known
// only during a check.
func Statements(f Facts) []postgres.Statement {
	all := templates.All(f.withTable(Fragments{
		"Column": "<column>", "Value": "<status value>", "Type": "<status type>", "Constraint": "<CHECK expression>",
		"Journal": "<journal>", "Position": "<sequence_position>", "Statement": "<statement>",
		"SyntheticRows": "<SELECT from VALUES lists>", "Condition": "<condition>", "Limit": "<limit>", "State": "<state>",
		"Unpublished": "<condition>", "Published": "<condition>", "Created": "<column>", "Assignments": "<assignments>",
		"Relation": "<sequence or table>", "Comparison": ">=",
		"Predicate": expressionPair{"<existing predicate>", "<wanted predicate>"},
		"Keys":      []expressionPair{{"<existing key>", "<wanted key>"}},
	}))
	unused := sentOnlyByShard
	if f.Mapping.ByShard() {
		unused = sentOnlyInRows
	}
	return slices.DeleteFunc(all, func(s postgres.Statement) bool {
		return slices.Contains(unused, s.Name) || strings.HasPrefix(s.Name, "shared_")
	})
}

// These lists name the files in sql/ that apply only to claims in rows, or only to claims by shard.
var (
	sentOnlyInRows  = []string{"check_allowed_states"}
	sentOnlyByShard = []string{
		"apply_count", "check_adoption", "check_column_values", "check_journal_lockers", "check_journal_locks", "check_moved_table",
		"check_replica_identity", "check_shard_locks", "check_unset_sent_times", "check_update_rules",
	}
)

// Render returns the query of the file sql/NAME.sql for the table.
func (f Facts) Render(name string, extra Fragments) string {
	return templates.Render(name, f.withTable(extra))
}

func (f Facts) withTable(extra Fragments) Fragments {
	m := f.Mapping
	all := Fragments{
		"Table":                 f.Source(),
		"WholeTable":            f.Target(),
		"TableName":             literal(f.Table.SQL()),
		"UniqueKey":             f.UniqueKey(),
		"Sequence":              quoted(m.Order()),
		"Status":                f.Status(),
		"Waiting":               f.Waiting(),
		"LeaseUntil":            quoted(m.LeaseUntil),
		"FailedAt":              "",
		"DeletesFromPartitions": m.ByShard(),
		"CrashTable":            f.Layout.OwnSchemas.Table(f.Table, sqlstore.CrashTableName).SQL(),
	}
	if m.FailedAt != "" {
		all["FailedAt"] = quoted(m.FailedAt)
	}
	maps.Copy(all, extra)
	return all
}

// TableOID returns the named argument @table_oid, by which catalog queries select the outbox table.
func (f Facts) TableOID() pgx.StrictNamedArgs {
	return pgx.StrictNamedArgs{"table_oid": f.Relation.OID}
}

// readsByOID returns queries whose only argument is the table, for readAhead.
func readsByOID(f Facts, names ...string) (reads []postgres.Read) {
	for _, name := range names {
		reads = append(reads, postgres.NewRead(f.Render(name, nil), f.TableOID()))
	}
	return reads
}

// Target returns the SQL by which the relays' statements refer to the table.
func (f Facts) Target() string { return sqlstore.Target(f.Table, f.Mapping, f.Layout.Columns) }

// Status returns the SQL expression with which relays compare the status column to a value.
func (f Facts) Status() string { return f.Layout.Columns.Comparable(f.Mapping.Status) }

// samplePages is how much of a table a periodic check searches. LIMIT is no bound, because it does
// not count dead or uncommitted rows.
const samplePages = 1000

// Sample returns a FROM item that reads about samplePages pages: all of a small table, and always
// the same pages of a large one.
func (f Facts) Sample() string {
	var pages int64
	for _, l := range f.Leaves {
		pages += l.Pages
	}
	return fmt.Sprintf("%s TABLESAMPLE SYSTEM (%g) REPEATABLE (0)", f.Target(), 100*samplePages/float64(max(pages, samplePages)))
}

// Source returns the table as a FROM item. Columns that Apply has yet to add appear with their
// default values. If there are none, a relay's periodic check gets only a sample of the table.
func (f Facts) Source() string {
	switch {
	case len(f.Planned) > 0:
	case f.Caller.IsPeriodic():
		return f.Sample()
	default:
		return f.Target()
	}
	var values []string
	for _, c := range f.Columns {
		planned, isPlanned := f.Planned[c.Name]
		switch {
		case isPlanned && planned.value == "":
			values = append(values, fmt.Sprintf("NULL::%s AS %s", c.Type, quoted(c.Name)))
		case isPlanned:
			values = append(values, fmt.Sprintf("%s::%s AS %s", planned.value, c.Type, quoted(c.Name)))
		case f.Layout.Columns[c.Name].Readable:
			values = append(values, quoted(c.Name))
		}
	}
	return "(SELECT " + list(values) + " FROM " + f.Target() + ") AS planned"
}

// Filter is the condition of the rows that relays serve, or "" for all.
func (f Facts) Filter() string { return f.Layout.Columns.InFilter(f.Mapping) }

// Waiting returns the SQL condition for rows that match the filter and wait for their first claim.
// For claims in rows, it includes rows that wait for a retry.
func (f Facts) Waiting() string {
	if f.Mapping.ByShard() {
		return And(quoted(f.Mapping.NextAttemptAt)+" IS NULL", f.Unmarked())
	}
	return And(f.Status()+" = "+literal(f.Mapping.Ready), f.Filter())
}

// Unmarked is the condition of the rows that claims by shard would publish.
func (f Facts) Unmarked() string {
	m, shape := f.Mapping, f.Layout.Columns
	return And(shape.IsUnset(m.FailedAt), shape.IsUnset(m.SentAt), f.Filter())
}

// Unpublished returns the SQL condition for unpublished rows, ignoring the mapping's filter. It
// begins with a column name, so callers can prefix a table alias.
func (f Facts) Unpublished() string {
	if f.Mapping.ByShard() {
		return f.Layout.Columns.IsUnset(f.Mapping.SentAt)
	}
	statuses := slices.DeleteFunc(f.Statuses(), func(status string) bool { return status == f.Mapping.Sent })
	return fmt.Sprintf("%s IN (%s)", f.Status(), list(Literals(statuses)))
}

// SequencePosition is a subquery for the position of the table's sequence.
func (f Facts) SequencePosition() string {
	position, _ := f.StoreSQL().SequenceQueries(f.Layout)
	return "(" + strings.TrimRight(position, ";\n") + ")"
}

// And joins the conditions that are not empty.
func And(conditions ...string) string {
	conditions = slices.DeleteFunc(conditions, func(c string) bool { return c == "" })
	if len(conditions) == 0 {
		return "true"
	}
	return strings.Join(conditions, " AND ")
}

// Literals returns each value as an untyped SQL constant.
func Literals(values []string) (all []string) {
	for _, value := range values {
		all = append(all, literal(value))
	}
	return all
}

var quoted, literal = sqlstore.Quoted, postgres.Literal

func list(names []string) string { return strings.Join(names, ", ") }
