package ddl

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// The functions in this file generate DDL for a live database. They avoid names that are already
// taken, and do not block the application's writes where PostgreSQL allows that.

// CreatePreset returns the statements that create the configured preset's table, its indexes and
// the relayfleet_* tables. It also returns the name of the new sequence if relays will read it.
func CreatePreset(ctx context.Context, db *facts.Session, f facts.Facts, payload string) (statements []string, sequence string, _ error) {
	names := namer{db: db}
	identity, err := names.free(ctx, f, identitySequence(f.Outbox).Name) // A renamed table keeps the name of its sequence.
	if err != nil {
		return nil, "", err
	}
	webRoles, err := facts.ReadWebRoles(ctx, db, f, f.Table.Schema)
	if err != nil {
		return nil, "", err
	}
	var base, further, own []string
	for i, w := range f.StoreSQL().Indexes(sqlstore.Layout{}) {
		name, err := names.free(ctx, f, w.Name)
		if err != nil {
			return nil, "", err
		}
		if i < len(baseIndexes(f.Outbox)) {
			base = append(base, createAs(f, w, quoted(name.Name), f.Table.SQL())+"\n")
		} else {
			further = append(further, createAs(f, w, "CONCURRENTLY "+quoted(name.Name), f.Table.SQL()))
		}
	}
	for _, name := range slices.Backward(f.OwnTableNames()) {
		own = append(own, CreateOwnTable(f.Own[name])...)
	}
	create := createTable(f.Outbox, payload, identity, webRoles) + strings.Join(append(base, Distinct(own)...), "")
	if readsIdentity(f.Outbox) {
		sequence = identity.SQL()
	}
	return append([]string{create}, further...), sequence, nil
}

// CreateOwnTable returns the statements that create a relayfleet_* table and, if necessary, its
// schema. It returns nil if the table exists or is not needed.
func CreateOwnTable(table facts.OwnTable) (statements []string) {
	if table.Exists || table.Name == "" {
		return nil
	}
	if table.LacksSchema {
		statements = append(statements, createOwnSchema)
	}
	return append(statements, withoutWebAccess(OwnTable(table.Table), table.Table, table.WebRoles))
}

// AddColumns returns an ADD COLUMN statement for each named column that is missing and can be
// added. It leaves the column that orders events to AddNumber.
func AddColumns(f facts.Facts, names ...string) (statements []string) {
	for _, name := range names {
		if c, ok := f.Planned[name]; ok && name != f.Mapping.Sequence {
			add := fmt.Sprintf("ALTER TABLE %s ADD COLUMN IF NOT EXISTS %s %s;", f.Relation.Root, quoted(name), c.Definition())
			statements = append(statements, add)
		}
	}
	return statements
}

// AddNumber returns the statements that add and fill the column that orders events, and the name of
// its new sequence. It uses a plain sequence, because adding an identity column would rewrite the
// table.
func AddNumber(ctx context.Context, db *facts.Session, f facts.Facts) (statements []string, sequence string, _ error) {
	names := namer{db: db}
	name, err := names.free(ctx, f, sqlstore.ObjectName(f.Table.Name+"_"+f.Mapping.Sequence, "_seq"))
	if err != nil {
		return nil, "", err
	}
	webRoles, err := facts.ReadWebRoles(ctx, db, f, name.Schema)
	if err != nil {
		return nil, "", err
	}
	table, err := facts.QueryRow[struct{ Owner string }](ctx, db, f.Render("check_owner", nil), f.TableOID())
	add := renderFile("add_number.sql", facts.Fragments{
		"Table": f.Table.SQL(), "Column": quoted(f.Mapping.Sequence), "Sequence": name.SQL(), "SequenceName": literal(name.SQL()),
		"Owner": table.Owner, "HistoryNumber": sqlstore.HistoryNumber,
		"CreateSequence": withoutWebAccess("CREATE SEQUENCE "+name.SQL()+";\n", name, webRoles),
	})
	return append([]string{add}, Backfill(f)...), name.SQL(), err
}

// Backfill returns the statements that fill the column that orders events and make it NOT NULL.
// They can be rerun after an interruption. A temporary CHECK constraint lets SET NOT NULL skip its
// table scan, which would block writers.
func Backfill(f facts.Facts) []string {
	alter, column, check := "ALTER TABLE "+f.Table.SQL(), quoted(f.Mapping.Sequence), quoted("relayfleet_numbered")
	return []string{
		NumberOldRows(f),
		fmt.Sprintf("%s DROP CONSTRAINT IF EXISTS %s, ADD CONSTRAINT %[2]s CHECK (%s IS NOT NULL) NOT VALID;", alter, check, column),
		fmt.Sprintf("%s VALIDATE CONSTRAINT %s;", alter, check),
		fmt.Sprintf("%s ALTER %s SET NOT NULL;\n%[1]s DROP CONSTRAINT %[3]s;", alter, column, check),
	}
}

// NumberOldRows returns the statement that numbers the unpublished rows that are older than the
// column that orders events. It includes rows outside the filter or with an unmapped status,
// because relays may get those later.
func NumberOldRows(f facts.Facts) string {
	m := f.Mapping
	values := facts.Fragments{
		"Table": f.Table.SQL(), "Column": quoted(m.Sequence), "ID": quoted(m.ID), "Created": "", "Partition": "",
		"HistoryNumber": sqlstore.HistoryNumber, "NotPublished": f.Unpublished(),
	}
	if !m.ByShard() {
		values["NotPublished"] = f.Status() + " IS DISTINCT FROM " + literal(m.Sent)
	}
	if m.CreatedAt != "" {
		values["Created"] = quoted(m.CreatedAt)
	}
	if m.PartitionKey != "" {
		values["Partition"] = quoted(m.PartitionKey)
	}
	return doBlock("backfill", values)
}

// Renumber moves the sequence above the highest number. It gives new numbers to all unpublished
// rows, or only to those that were inserted since the sequence fell behind.
func Renumber(f facts.Facts, all bool) string {
	m, sequence := f.Mapping, f.Layout.Sequence
	next := "DEFAULT"
	if !sequence.Automatic {
		next = "nextval(" + literal(sequence.Name) + ")"
	}
	file := "renumber"
	if all {
		file = "renumber_all"
	}
	unpublished := "o." + f.Unpublished()
	if f.Filter() != "" {
		unpublished = facts.And(unpublished, "o."+f.Filter())
	}
	return doBlock(file, facts.Fragments{
		"Table": f.Target(), "Column": quoted(m.Order()), "Sequence": literal(sequence.Name), "Next": next,
		"Created": quoted(m.CreatedAt), "Unpublished": unpublished, "Position": f.SequencePosition(),
	})
}

// markPublished returns an UPDATE that marks all rows that claims by shard would publish.
func markPublished(f facts.Facts) string {
	m, shape := f.Mapping, f.Layout.Columns
	notFailed := ""
	if f.HasColumn(m.FailedAt) { // The statement runs before a planned column is added.
		notFailed = shape.IsUnset(m.FailedAt)
	}
	return fmt.Sprintf("UPDATE %s SET %s = %s WHERE %s;", f.Target(), quoted(m.SentAt), shape.Stamp(m.SentAt),
		facts.And(shape.IsUnset(m.SentAt), notFailed, f.Filter()))
}

// SkipExistingRows returns the statements that mark all existing rows as published. The last one
// also records that choice, in the same transaction, so that a second run skips no further rows.
func SkipExistingRows(f facts.Facts) []string {
	m, record := f.Mapping, "\n"+RecordAdoption(f, facts.SkipRows)
	sharesColumns := f.Relation.IsPartition || (len(f.Relation.Children) > 0 && !f.Relation.Partitioned)
	marksEveryRow := f.Filter() == "" && !f.HasColumn(m.FailedAt) && !sharesColumns
	if !f.IsPlanned(m.SentAt) || !marksEveryRow {
		return append(AddColumns(f, m.SentAt), markPublished(f)+record)
	}
	// The default of a new column marks the rows without writing them.
	const add = "ALTER TABLE %s ADD COLUMN %s timestamptz DEFAULT statement_timestamp(), ALTER %[2]s SET DEFAULT NULL;"
	return []string{fmt.Sprintf(add, f.Table.SQL(), quoted(m.SentAt)) + record}
}

// CreateIndexes returns the statements for each wanted index. They replace what an interrupted run
// has left of it.
func CreateIndexes(ctx context.Context, db *facts.Session, f facts.Facts, wanted []sqlstore.Index) ([][]string, error) {
	names, all := &namer{db: db}, make([][]string, len(wanted))
	for i, w := range wanted {
		var err error
		all[i], _, err = createIndex(ctx, names, f, w)
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// createIndex returns the statements that build an index, and its name. CONCURRENTLY works only on
// a table without partitions, so each of those gets its own index, which is then attached.
func createIndex(ctx context.Context, names *namer, f facts.Facts, w sqlstore.Index) (statements []string, _ string, _ error) {
	name, err := names.free(ctx, f, w.Name)
	if err != nil {
		return nil, "", err
	}
	for _, i := range f.Indexes {
		if !i.Valid && f.IsNamedAfter(i, w.Name) {
			statements = append(statements, DropIndex(f, i.Name))
		}
	}
	if !f.Relation.Partitioned {
		return append(statements, createAs(f, w, "CONCURRENTLY "+quoted(name.Name), f.Table.SQL())), name.Name, nil
	}
	statements = append(statements, createAs(f, w, quoted(name.Name), "ONLY "+f.Table.SQL()))
	partitions, err := facts.ReadPartitions(ctx, names.db, f)
	if err != nil {
		return nil, "", err
	}
	for _, p := range partitions {
		partName := sqlstore.ObjectName(p.Table.Name, w.Name[strings.LastIndex(w.Name, "_"):])
		wanted := sqlstore.Index{Name: partName, Create: createAs(f, w, quoted(partName), p.Table.SQL())}
		build, part, err := reuseOrCreateIndex(ctx, names, p, wanted)
		if err != nil {
			return nil, "", err
		}
		attach := fmt.Sprintf("ALTER INDEX %s ATTACH PARTITION %s;", name.SQL(), outbox.Table{Schema: p.Table.Schema, Name: part}.SQL())
		statements = append(append(statements, build...), attach)
	}
	return statements, name.Name, nil
}

// reuseOrCreateIndex is createIndex, unless an interrupted run has built the partition's index.
func reuseOrCreateIndex(ctx context.Context, names *namer, partition facts.Facts, w sqlstore.Index) ([]string, string, error) {
	partition.Indexes = slices.DeleteFunc(partition.Indexes, func(i facts.Index) bool { return !partition.IsNamedAfter(i, w.Name) })
	if name, err := facts.FindEquivalentIndex(ctx, names.db, partition, w); name != "" || err != nil {
		return nil, name, err
	}
	return createIndex(ctx, names, partition, w)
}

func createAs(f facts.Facts, w sqlstore.Index, name, table string) string {
	return strings.Replace(w.Create, quoted(w.Name)+" ON "+f.Table.SQL(), name+" ON "+table, 1)
}

// DropIndex drops an index of the table.
func DropIndex(f facts.Facts, index string) string {
	name := outbox.Table{Schema: f.Table.Schema, Name: index}.SQL()
	if f.Relation.Partitioned {
		return "DROP INDEX " + name + ";"
	}
	return "DROP INDEX CONCURRENTLY " + name + ";"
}

// namer chooses unused names for new indexes and sequences. It remembers its choices, because they
// are not in the catalog yet. Each rule can have its own namer: rules name different kinds of
// object, whose suffixes differ even in a shortened name.
type namer struct {
	db     *facts.Session
	chosen []outbox.Table
}

// free returns the wanted name in the table's schema, with a number appended if it is taken, for
// example by an index of a renamed table. The name of an invalid index counts as free.
func (n *namer) free(ctx context.Context, f facts.Facts, wanted string) (outbox.Table, error) {
	name := outbox.Table{Schema: f.Table.Schema, Name: wanted}
	for number := 1; ; number++ {
		holder, err := facts.LookUpName(ctx, n.db, name)
		index := f.Index(name.Name)
		isFreeInCatalog := holder.Kind == "" || (index.Name != "" && !index.Valid)
		isFree := isFreeInCatalog && !slices.Contains(n.chosen, name)
		if err != nil || isFree {
			n.chosen = append(n.chosen, name)
			return name, err
		}
		name.Name = sqlstore.TruncateName(wanted, strconv.Itoa(number))
	}
}
