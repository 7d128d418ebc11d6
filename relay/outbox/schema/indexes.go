package schema

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
)

// lookAtIndexes compares what there is with what is wanted, by what it does and
// not by its name or its text.
func (e *examination) lookAtIndexes(ctx context.Context) error {
	wanted := e.layout
	if wanted.PlainKeys {
		// Indexes on the key itself serve where they are complete, and are never advised.
		missing, err := e.missing(ctx, e.store().KeyIndexes(wanted))
		if err != nil {
			return err
		}
		wanted.PlainKeys = len(missing) == 0
	}
	missing, err := e.missing(ctx, e.store().Indexes(wanted))
	if err != nil {
		return err
	}
	for _, w := range missing {
		f := e.indexFinding(w)
		if f.Statements, err = e.create(ctx, w); err != nil {
			return err
		}
		e.lacking = append(e.lacking, w.Name)
		e.find(f)
	}
	return e.checkKeyLength(ctx, wanted.PlainKeys)
}

func (e *examination) missing(ctx context.Context, wanted []rows.Index) (missing []rows.Index, err error) {
	for _, w := range wanted {
		name, err := e.serving(ctx, w)
		if err != nil {
			return nil, err
		}
		if name == "" {
			missing = append(missing, w)
		}
	}
	return missing, nil
}

// serving names a usable index that does the same as w; empty: there is none.
func (e *examination) serving(ctx context.Context, w rows.Index) (string, error) {
	d := definitionOf(w.Create, e.table.SQL())
	for _, i := range e.indexes {
		// Further keys do no harm; indexes of older versions end in a text id.
		if !i.Valid || i.Method != "btree" || !slices.Equal(i.Options[:min(len(i.Options), len(d.options))], d.options) {
			continue
		}
		same, err := e.doesTheSame(ctx, i, d)
		if same || err != nil {
			return i.Name, err
		}
	}
	return "", nil
}

// doesTheSame tries both over the made-up rows: the same rows are in them, under
// the same keys.
func (e *examination) doesTheSame(ctx context.Context, i index, d definition) (bool, error) {
	var keys []expressionPair
	for n, key := range d.keys {
		keys = append(keys, expressionPair{i.Keys[n], key})
	}
	same, err := queryBool(ctx, e, e.render("check_index_equivalent", fragments{
		"Predicate": expressionPair{i.Predicate, d.predicate}, "Keys": keys, "SyntheticRows": e.world(),
	}))
	if cannotSay(err) {
		return false, nil
	}
	return same, err
}

func (e *examination) indexFinding(w rows.Index) Finding {
	at := slices.IndexFunc(e.indexes, func(i index) bool { return i.Name == w.Name })
	name := quoted(w.Name)
	f := Finding{Severity: Warning, creates: true}
	switch {
	case at < 0:
		f.Code = IndexMissing
		f.Message = fmt.Sprintf("there is no index for %s: they read far more than they take", w.Serves)
		f.Advice = "create it; writers go on meanwhile"
	case !e.indexes[at].Valid:
		f.Code = IndexInvalid
		f.Message = fmt.Sprintf("index %s, for %s, is not valid: a CREATE INDEX CONCURRENTLY that made it has failed, or is under way", name, w.Serves)
		f.Advice = "drop it and make it anew; writers go on meanwhile"
	default:
		f.Code = IndexDifferent
		f.Message = fmt.Sprintf("index %s, for %s, has other keys or another predicate than the statements rely on", name, w.Serves)
		f.Advice = "create the right one, and drop the other unless something else uses it; writers go on meanwhile"
		f.creates = false // Somebody may have had a reason.
	}
	return f
}

// create builds an index without blocking writers, in the place of an invalid one if there is one.
func (e *examination) create(ctx context.Context, w rows.Index) (statements []string, err error) {
	name, err := e.freeName(ctx, e.table.Schema, w.Name)
	if err != nil {
		return nil, err
	}
	if e.isInvalid(name) {
		statements = append(statements, e.drop(name.Name))
	}
	switch {
	case !e.relation.Partitioned:
		return append(statements, e.createAs(w, "CONCURRENTLY "+quoted(name.Name), e.table.SQL())), nil
	case slices.ContainsFunc(e.leaves, func(l leaf) bool { return l.Level != 1 }):
		// Partitions of partitions: all at once, and writers wait.
		return append(statements, e.createAs(w, quoted(name.Name), e.table.SQL())), nil
	}
	// CONCURRENTLY works only partition by partition.
	statements = append(statements, e.createAs(w, quoted(name.Name), "ONLY "+e.table.SQL()))
	suffix := w.Name[strings.LastIndex(w.Name, "_"):]
	for _, l := range e.leaves {
		part, err := e.freeName(ctx, l.Schema, clip(l.Name, suffix))
		if err != nil {
			return nil, err
		}
		statements = append(statements,
			e.createAs(w, "CONCURRENTLY "+quoted(part.Name), outbox.Table{Schema: l.Schema, Name: l.Name}.SQL()),
			fmt.Sprintf("ALTER INDEX %s ATTACH PARTITION %s;", name.SQL(), part.SQL()))
	}
	return statements, nil
}

func (e *examination) createAs(w rows.Index, name, table string) string {
	return strings.Replace(w.Create, quoted(w.Name)+" ON "+e.table.SQL(), name+" ON "+table, 1)
}

// freeName numbers a name that is taken, as by an index of a renamed table.
func (e *examination) freeName(ctx context.Context, schema, wanted string) (outbox.Table, error) {
	name := outbox.Table{Schema: schema, Name: clip(wanted, "")}
	for n := 1; ; n++ {
		taken, err := e.isTaken(ctx, name)
		if err != nil || (!taken || e.isInvalid(name)) && !slices.Contains(e.advised, name) {
			e.advised = append(e.advised, name)
			return name, err
		}
		name.Name = clip(wanted, strconv.Itoa(n))
	}
}

func (e *examination) isInvalid(name outbox.Table) bool {
	return name.Schema == e.table.Schema && slices.ContainsFunc(e.indexes, func(i index) bool { return i.Name == name.Name && !i.Valid })
}

func (e *examination) drop(index string) string {
	name := outbox.Table{Schema: e.table.Schema, Name: index}.SQL()
	if e.relation.Partitioned {
		return "DROP INDEX " + name + ";"
	}
	return "DROP INDEX CONCURRENTLY " + name + ";"
}
