package suggest

import (
	"context"
	"embed"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

//go:embed sql/*.sql
var sqlFiles embed.FS

var templates = postgres.ParseTemplates(sqlFiles)

// maxValueLength is the length at which sampled values are cut. It keeps a sample of large payloads
// small, and is enough to see the members of an envelope.
const maxValueLength = 8192

// Read finds the table that a user means by name, and describes it. It uses one read-only
// transaction.
func Read(ctx context.Context, db *postgres.DB, name string) (t Table, err error) {
	tx, err := db.Pool().BeginTx(ctx, pgx.TxOptions{AccessMode: pgx.ReadOnly})
	if err != nil {
		return t, db.HandleError(err)
	}
	defer func() { _ = tx.Rollback(ctx) }() // Nothing was written.
	tables, err := query(ctx, tx, pgx.RowToStructByName[listedTable], templates.Render("tables", nil))
	if err != nil {
		return t, fmt.Errorf("list the tables: %w", db.HandleError(err))
	}
	t.Table, err = findTable(tables, name)
	if err != nil {
		return t, err
	}
	t.ReadAt = time.Now()
	for _, step := range []func(context.Context, pgx.Tx) error{t.readColumns, t.readUniqueKeys, t.readZone, t.readSample} {
		if err := step(ctx, tx); err != nil {
			return t, fmt.Errorf("read table %s: %w", t.SQL(), db.HandleError(err))
		}
	}
	return t, nil
}

func query[T any](ctx context.Context, tx pgx.Tx, scan pgx.RowToFunc[T], sql string, args ...any) ([]T, error) {
	rows, err := tx.Query(ctx, sql, args...)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, scan)
}

func (t *Table) readColumns(ctx context.Context, tx pgx.Tx) error {
	type entry struct {
		Name, DefaultValue          string
		Rising, Checked, Partitions bool
		Labels, Conditions          []string
	}
	shape, err := outbox.ReadColumns(ctx, tx, t.Table)
	if err != nil {
		return err
	}
	entries, err := query(ctx, tx, pgx.RowToStructByName[entry], templates.Render("columns", nil), pgx.StrictNamedArgs{"table": t.SQL()})
	for _, e := range entries {
		c := &Column{
			Name: e.Name, Type: shape[e.Name].Type, NotNull: shape[e.Name].NotNull || shape[e.Name].DomainNotNull,
			Default: e.DefaultValue, Rising: e.Rising, Checked: e.Checked, Declared: e.Labels,
		}
		for _, condition := range e.Conditions {
			c.Declared = append(c.Declared, listedValues(condition)...)
		}
		if e.Partitions {
			t.PartitionKeys = append(t.PartitionKeys, c.Name)
		}
		t.Columns = append(t.Columns, c)
	}
	return err
}

func (t *Table) readUniqueKeys(ctx context.Context, tx pgx.Tx) (err error) {
	t.UniqueKeys, err = query(ctx, tx, pgx.RowTo[[]string], templates.Render("unique_keys", nil), pgx.StrictNamedArgs{"table": t.SQL()})
	return err
}

func (t *Table) readZone(ctx context.Context, tx pgx.Tx) error {
	return tx.QueryRow(ctx, templates.Render("zone", nil)).Scan(&t.Zone)
}

func (t *Table) readSample(ctx context.Context, tx pgx.Tx) error {
	if len(t.Columns) == 0 {
		return nil
	}
	var values []string
	for _, c := range t.Columns {
		values = append(values, sampleExpression(c))
	}
	sql := templates.Render("sample", map[string]string{"Table": t.SQL(), "Values": strings.Join(values, ", ")})
	rows, err := query(ctx, tx, pgx.RowTo[[][]byte], sql, t.SQL())
	for _, row := range rows {
		for i, c := range t.Columns {
			var value *string
			if row[i] != nil {
				value = new(string(row[i]))
			}
			c.Sample = append(c.Sample, value)
		}
	}
	return err
}

// sampleExpression returns the SQL that samples a column. The result is bytea for every type, so
// that a row can be read as one array.
func sampleExpression(c *Column) string {
	value := "o." + c.sql()
	switch {
	case c.Type == "bytea":
		return fmt.Sprintf("substring(%s FOR %d)", value, maxValueLength)
	case c.isTime(): // The epoch of a time without a zone takes it as UTC, as relays do.
		value = "(extract(epoch FROM now()) - extract(epoch FROM " + value + "))"
	}
	return fmt.Sprintf("textsend(left(%s::text, %d))", value, maxValueLength)
}

type listedTable struct {
	outbox.Table
	// Visible says that the search path finds the table without its schema.
	Visible bool
}

// findTable accepts a name as the catalog has it or in SQL's quotes, with or without its schema.
// It never picks a table whose name is only similar.
func findTable(tables []listedTable, typed string) (outbox.Table, error) {
	spells := func(text, name string) bool { return text == name || text == quoteName(name) }
	named := func(t listedTable) bool { return spells(typed, t.Name) }
	qualified := func(t listedTable) bool {
		for i, r := range typed {
			if r == '.' && spells(typed[:i], t.Schema) && spells(typed[i+1:], t.Name) {
				return true
			}
		}
		return false
	}
	for _, test := range []func(listedTable) bool{qualified, func(t listedTable) bool { return named(t) && t.Visible }, named} {
		switch found := where(tables, test); {
		case len(found) == 1:
			return found[0].Table, nil
		case len(found) > 1:
			return outbox.Table{}, fmt.Errorf("several tables are named %q: write one of %s", typed, tableNames(found))
		}
	}
	if near := nearMatches(tables, typed); len(near) > 0 {
		return outbox.Table{}, fmt.Errorf("no table is named %q, and names are case-sensitive. Did you mean %s?", typed, tableNames(near))
	}
	return outbox.Table{}, fmt.Errorf("no table is named %q or has a similar name: "+
		"check the database in the URL. A view cannot be served", typed)
}

// nearMatches returns the tables that the user may have meant. It tries other spellings of the
// name, then partial matches, then any name that contains "outbox".
func nearMatches(tables []listedTable, typed string) []listedTable {
	name := squash(typed[strings.LastIndex(typed, ".")+1:])
	for _, test := range []func(string) bool{
		func(other string) bool { return other == name },
		func(other string) bool {
			isPartialMatch := strings.Contains(other, name) || strings.Contains(name, other)
			return isPartialMatch && min(len(name), len(other)) > 2
		},
		func(other string) bool { return strings.Contains(other, "outbox") },
	} {
		if found := where(tables, func(t listedTable) bool { return test(squash(t.Name)) }); len(found) > 0 {
			return found
		}
	}
	return nil
}

func tableNames(tables []listedTable) string {
	var names []string
	for _, t := range tables {
		name := t.Schema + "." + t.Name
		if strings.ContainsAny(t.Schema+t.Name, `." `) {
			name = t.SQL()
		}
		names = append(names, name)
	}
	return shortList(names)
}
