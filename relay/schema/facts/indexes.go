package facts

import (
	"context"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

// Index is an existing index of the table, as read by check_indexes.sql.
type Index struct {
	Name      string
	Valid     bool
	Unique    bool `db:"is_unique"`
	Method    string
	Keys      []string
	Options   []int32
	Predicate string
	Columns   []string
	// IsAttached says that the index is a part of its parent table's index.
	IsAttached bool
	// Scans and Fetched are the statistics of the index and its partitions. Fetched counts only live
	// rows.
	Scans, Fetched int64
	// StatisticsID changes when the statistics restart, because the index or a partition is
	// replaced or a user resets them.
	StatisticsID string
}

// Index returns the table's index of that name, or the zero value.
func (f Facts) Index(name string) Index {
	for _, i := range f.Indexes {
		if i.Name == name {
			return i
		}
	}
	return Index{}
}

// IndexByDefaultName looks up an index by a name that sqlstore.IndexName has generated. It also
// tries the other name that a stored index may have: a long table name cut to 54 bytes, with no
// hash.
func (f Facts) IndexByDefaultName(name string) Index {
	const earlierLength = 54
	if i := f.Index(name); i.Name != "" {
		return i
	}
	earlier := strings.ToValidUTF8(f.Table.Name[:min(len(f.Table.Name), earlierLength)], "") + name[strings.LastIndex(name, "_"):]
	return f.Index(sqlstore.TruncateName(earlier, ""))
}

// CompareIndexes finds the indexes that relays need and the table lacks. It compares keys and
// predicates, so an equivalent index with any name counts. Call it only if no fix will change a
// column's type.
func CompareIndexes(ctx context.Context, db *Session, f Facts) (_ Facts, err error) {
	wanted := f.Layout
	if wanted.PlainKeys {
		// A complete set of indexes on the unhashed key is accepted, but never proposed.
		missing, err := FindMissingIndexes(ctx, db, f, f.Store().KeyIndexes(wanted))
		if err != nil {
			return f, err
		}
		wanted.PlainKeys = len(missing) == 0
	}
	f.UsesPlainKeys = wanted.PlainKeys
	f.MissingIndexes, err = FindMissingIndexes(ctx, db, f, f.StoreSQL().Indexes(wanted))
	return f, err
}

// FindMissingIndexes returns those of the wanted indexes that have no valid equivalent.
func FindMissingIndexes(ctx context.Context, db *Session, f Facts, wanted []sqlstore.Index) (missing []sqlstore.Index, err error) {
	if err := readAheadComparisons(ctx, db, f, wanted); err != nil {
		return nil, err
	}
	for _, w := range wanted {
		name, err := FindEquivalentIndex(ctx, db, f, w)
		if err != nil {
			return nil, err
		}
		if name == "" {
			missing = append(missing, w)
		}
	}
	return missing, nil
}

// readAheadComparisons prefetches, in one round trip, the comparison of each wanted index with the
// existing index of the same name.
func readAheadComparisons(ctx context.Context, db *Session, f Facts, wanted []sqlstore.Index) error {
	var reads []postgres.Read
	for _, w := range wanted {
		if i, d := f.Index(w.Name), parseIndex(w.Create, f.Table.SQL()); i.mayServe(d) {
			reads = append(reads, postgres.NewRead(comparison(f, i, d)))
		}
	}
	if err := db.readAhead(ctx, reads...); !IsExpressionError(err) {
		return err
	}
	return nil
}

// FindEquivalentIndex returns the name of a valid index equivalent to w, or "".
func FindEquivalentIndex(ctx context.Context, db *Session, f Facts, w sqlstore.Index) (string, error) {
	for _, i := range append([]Index{f.Index(w.Name)}, f.Indexes...) { // The default name usually spares the other comparisons.
		if same, err := isEquivalent(ctx, db, f, i, w); same || err != nil {
			return i.Name, err
		}
	}
	return "", nil
}

func isEquivalent(ctx context.Context, db *Session, f Facts, i Index, w sqlstore.Index) (bool, error) {
	d := parseIndex(w.Create, f.Table.SQL())
	if !i.mayServe(d) || !f.hashesAlike(i.Keys[0], d.keys[0]) {
		return false, nil
	}
	same, err := db.QueryBool(ctx, comparison(f, i, d))
	if IsExpressionError(err) { // An expression that cannot be evaluated only means that the index differs.
		return false, nil
	}
	return same, err
}

// mayServe says whether i is a valid B-tree whose first keys have the sort order of d. Further keys
// do no harm, and a stored index may end in a text id.
func (i Index) mayServe(d indexDefinition) bool {
	return i.Valid && i.Method == "btree" && slices.Equal(i.Options[:min(len(i.Options), len(d.options))], d.options)
}

// expressionPair is a key or the predicate of two indexes that are compared.
type expressionPair struct{ Existing, Wanted string }

// comparison returns a query that says whether i has the same keys and predicate as d.
func comparison(f Facts, i Index, d indexDefinition) string {
	var keys []expressionPair
	for n, key := range d.keys {
		keys = append(keys, expressionPair{i.Keys[n], key})
	}
	return f.Render("check_index_equivalent", Fragments{
		"Predicate": expressionPair{i.Predicate, d.predicate}, "Keys": keys, "SyntheticRows": f.SyntheticRows(),
	})
}

// indexDefinition holds the parts of an index that the check compares.
type indexDefinition struct {
	keys      []string
	options   []int32
	predicate string
}

// Values of pg_index.indoption.
const (
	ascending  int32 = 0
	descending int32 = 3 // DESC implies NULLS FIRST.
)

// parseIndex parses only the CREATE INDEX statements of the stores.
func parseIndex(create, table string) indexDefinition {
	_, rest, _ := strings.Cut(create, " ON "+table)
	keys, rest := cutParentheses(rest)
	d := indexDefinition{predicate: "true"}
	if _, predicate, found := strings.Cut(rest, "WHERE "); found {
		d.predicate = strings.TrimSuffix(strings.TrimSpace(predicate), ";")
	}
	for _, key := range splitList(keys) {
		key = strings.TrimSpace(key)
		column, isDescending := strings.CutSuffix(key, " DESC")
		d.keys = append(d.keys, column)
		if isDescending {
			d.options = append(d.options, descending)
		} else {
			d.options = append(d.options, ascending)
		}
	}
	return d
}

// cutParentheses returns the text inside the first pair of parentheses and the text after it.
func cutParentheses(text string) (inside, rest string) {
	start, depth := -1, 0
	walkUnquoted(text, func(at int, c byte) bool {
		switch c {
		case '(':
			if depth == 0 {
				start = at + 1
			}
			depth++
		case ')':
			depth--
			if depth == 0 {
				inside, rest = text[start:at], text[at+1:]
				return false
			}
		}
		return true
	})
	return inside, rest
}

// splitList splits at commas outside parentheses.
func splitList(text string) (parts []string) {
	begin, depth := 0, 0
	walkUnquoted(text, func(at int, c byte) bool {
		switch c {
		case '(':
			depth++
		case ')':
			depth--
		case ',':
			if depth == 0 {
				parts, begin = append(parts, text[begin:at]), at+1
			}
		}
		return true
	})
	return append(parts, text[begin:])
}

// walkUnquoted visits the bytes outside quotes until visit returns false. A doubled quote needs no
// special case.
func walkUnquoted(text string, visit func(at int, c byte) bool) {
	var quote byte
	for at := range len(text) {
		c := text[at]
		switch {
		case quote != 0 && c == quote:
			quote = 0
		case quote != 0:
		case c == '\'' || c == '"':
			quote = c
		case !visit(at, c):
			return
		}
	}
}
