package schema

import (
	"context"
	"fmt"
	"slices"
)

// lookAtKey asks for an index that keeps ids apart. Of a partitioned table it
// has the partition's key as well.
func (e *examination) lookAtKey(ctx context.Context) (err error) {
	if e.indexes, err = queryRows[index](ctx, e, e.render("check_indexes", nil), e.tableOID()); err != nil {
		return err
	}
	if slices.ContainsFunc(e.indexes, e.keepsApart) {
		return nil
	}
	f := Finding{
		Code: IDNotUnique, Severity: Blocking, Slots: []string{"id"},
		Message: fmt.Sprintf("no primary key or unique index keeps the values of %s apart, so that a settle could change others' rows and would read the whole table", quoted(e.mapping.ID)),
	}
	f.Advice, f.Statements, err = e.uniqueAdvice(ctx)
	e.find(f)
	return err
}

func (e *examination) keepsApart(i index) bool {
	if !i.Unique || !i.Valid || i.Predicate != "true" || len(i.Columns) != len(i.Keys) || !slices.Contains(i.Columns, e.mapping.ID) {
		return false
	}
	for _, c := range i.Columns {
		if c != e.mapping.ID && c != e.mapping.PartitionKey {
			return false
		}
	}
	return true
}

// uniqueAdvice has a statement only where PostgreSQL can build a unique index.
func (e *examination) uniqueAdvice(ctx context.Context) (advice string, statements []string, err error) {
	m := e.mapping
	keys, err := queryNames(ctx, e, e.render("check_partition_keys", nil), e.tableOID())
	keys = slices.DeleteFunc(keys, func(name string) bool { return name == m.ID })
	switch {
	case err != nil:
		return "", nil, err
	case len(keys) > 1 || slices.Contains(keys, ""):
		return "partition the table by one plain column beside the id, or give each partition a fleet of its own", nil, nil
	case len(keys) == 1 && keys[0] != m.PartitionKey:
		return fmt.Sprintf("map columns.partitionKey to %s, by which the table is partitioned", quoted(keys[0])), nil, nil
	case e.layout.Shape[m.ID].Virtual != "" || e.layout.Shape[m.PartitionKey].Virtual != "":
		return "map a stored column: PostgreSQL cannot index a virtual one", nil, nil
	}
	repeats, err := queryBool(ctx, e, e.render("check_duplicate_ids", nil))
	if repeats || err != nil {
		return "several rows have the same id: map columns.id to a unique column" + e.compositeAdvice(), nil, err
	}
	create := "CREATE UNIQUE INDEX CONCURRENTLY"
	if e.relation.Partitioned {
		create = "CREATE UNIQUE INDEX"
	}
	return "add a unique index" + e.compositeAdvice(), []string{fmt.Sprintf("%s ON %s (%s);", create, e.table.SQL(), e.uniqueKey())}, nil
}

// uniqueKey lists the columns that identify a row.
func (e *examination) uniqueKey() string {
	m := e.mapping
	if m.PartitionKey == "" || m.PartitionKey == m.ID {
		return quoted(m.ID)
	}
	return quoted(m.ID) + ", " + quoted(m.PartitionKey)
}

// compositeAdvice offers a unique key of the id and one more column.
func (e *examination) compositeAdvice() string {
	for _, i := range e.indexes {
		id := slices.Index(i.Columns, e.mapping.ID)
		if i.Unique && i.Valid && i.Predicate == "true" && len(i.Keys) == 2 && len(i.Columns) == 2 && id >= 0 {
			return fmt.Sprintf(", or map columns.partitionKey to %s, with which the id is unique", quoted(i.Columns[1-id]))
		}
	}
	return ""
}
