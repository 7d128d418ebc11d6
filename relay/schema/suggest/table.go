// Package suggest proposes settings for an outbox table that an application already has.
//
// Read describes the table, Guess turns that description into a Suggestion without a database, and
// the Suggestion renders itself as YAML. Where a wrong guess would publish history or lose events,
// the value is left empty, so that validation refuses the file until the user has answered.
package suggest

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
)

// Table is all that Guess knows of a table.
type Table struct {
	outbox.Table
	Columns []*Column
	// UniqueKeys are the columns of each unique index, the primary key first.
	UniqueKeys [][]string
	// PartitionKeys are the columns by which the table is partitioned.
	PartitionKeys []string
	// Zone is the default time zone of the database's sessions.
	Zone string
	// ReadAt is when the sample was taken.
	ReadAt time.Time
}

// Column is a column's definition and its values in the sample.
type Column struct {
	Name string
	// Type is the name of the PostgreSQL type, spelled as in outbox.Column.
	Type    string
	NotNull bool
	// Default is the expression of the default or of a generated column.
	Default string
	// Rising says that the database generates a higher number for each insert.
	Rising bool
	// Checked says that a CHECK constraint uses the column.
	Checked bool
	// Declared are the values that an enum, a CHECK constraint or the predicate of an index names.
	Declared []string
	// Sample has one value for each sampled row, nil for NULL. Long values are cut, and a time is its
	// age in seconds.
	Sample []*string
}

func (t Table) column(name string) *Column {
	for _, c := range t.Columns {
		if c.Name == name {
			return c
		}
	}
	return nil
}

func (t Table) hasColumn(name string) bool { return t.column(name) != nil }

func (t Table) sampledRows() int {
	if len(t.Columns) == 0 {
		return 0
	}
	return len(t.Columns[0].Sample)
}

// serves returns a test of whether a column's type suits a role in the mapping, such as "payload".
func serves(role string) func(*Column) bool {
	return func(c *Column) bool { return slices.Contains(outbox.SupportedTypes(role), c.Type) }
}

func (c *Column) isTime() bool    { return strings.HasPrefix(c.Type, "timestamp") }
func (c *Column) isBoolean() bool { return c.Type == "boolean" }
func (c *Column) isJSON() bool    { return c.Type == "json" || c.Type == "jsonb" }
func (c *Column) isText() bool    { return c.Type == "text" || strings.HasPrefix(c.Type, "character") }
func (c *Column) isInteger() bool { return serves("sequence")(c) }

// startsNull reports whether a row that is inserted without the column has NULL in it.
func (c *Column) startsNull() bool { return !c.NotNull && c.Default == "" }

func (c *Column) sql() string { return quoteName(c.Name) }

func quoteName(name string) string { return pgx.Identifier{name}.Sanitize() }

// values are the sampled values that are not NULL.
func (c *Column) values() (values []string) {
	for _, v := range c.Sample {
		if v != nil {
			values = append(values, *v)
		}
	}
	return values
}

func (c *Column) distinctValues() []string {
	return slices.Compact(slices.Sorted(slices.Values(c.values())))
}

func (c *Column) hasNull() bool { return slices.Contains(c.Sample, nil) }

// isSet reports whether the column is set in a sampled row: true for a boolean, and otherwise not
// NULL.
func (c *Column) isSet(row int) bool {
	if c.Sample[row] == nil {
		return false
	}
	return !c.isBoolean() || *c.Sample[row] == "true"
}

// hasAge reports whether the age of a sampled time, in seconds, passes the test.
func (c *Column) hasAge(test func(seconds float64) bool) bool {
	return slices.ContainsFunc(c.values(), func(v string) bool {
		age, err := strconv.ParseFloat(v, 64)
		return err == nil && test(age)
	})
}

// defaultValue is the default if that is a constant.
func (c *Column) defaultValue() string {
	if match := constantExpression.FindStringSubmatch(c.Default); match != nil {
		return strings.ReplaceAll(match[1], "''", "'") + match[2]
	}
	return ""
}

func all[T any](values []T, test func(T) bool) bool {
	return !slices.ContainsFunc(values, func(v T) bool { return !test(v) })
}

func where[T any](values []T, test func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(values), func(v T) bool { return !test(v) })
}
