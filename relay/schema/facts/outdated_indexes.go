package facts

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// FindOutdatedIndexes names the indexes that are like the wanted one, except that they were built
// for another key column, for none, or for another ordering mode. It considers only the names that
// Apply gives, and ignores an index that differs in any other way, because the user may have
// changed that one on purpose.
func FindOutdatedIndexes(ctx context.Context, db *Session, f Facts, wanted sqlstore.Index) (names []string, _ error) {
	for _, i := range f.Indexes {
		if !f.IsNamedAfter(i, wanted.Name) {
			continue
		}
		isOutdated, err := isForOtherKey(ctx, db, f, i, wanted)
		if err != nil {
			return nil, err
		}
		if isOutdated {
			names = append(names, i.Name)
		}
	}
	return names, nil
}

// IsNamedAfter says whether i has a default name, or that name with a number, as Apply chooses it
// if the default is taken.
func (f Facts) IsNamedAfter(i Index, name string) bool {
	number := i.Name[len(strings.TrimRight(i.Name, "0123456789")):]
	return i.Name == sqlstore.TruncateName(name, number) || i.Name == f.IndexByDefaultName(name).Name
}

func isForOtherKey(ctx context.Context, db *Session, f Facts, i Index, wanted sqlstore.Index) (bool, error) {
	if same, err := isEquivalent(ctx, db, f, i, wanted); same || err != nil {
		return false, err
	}
	for _, other := range f.withOtherKeys(i) {
		for _, w := range other.StoreSQL().Indexes(other.Layout) {
			if w.Name != wanted.Name || w.Create == wanted.Create { // Some indexes are the same for every key.
				continue
			}
			if same, err := isEquivalent(ctx, db, other, i, w); same || err != nil {
				return same, err
			}
		}
	}
	return false, nil
}

// withOtherKeys returns a copy of f for each other key that i may have been built for.
func (f Facts) withOtherKeys(i Index) (others []Facts) {
	var keys []string
	if f.Mapping.ByShard() {
		wholeTable := f
		wholeTable.Use.Order.OrdersTable = true
		others, keys = append(others, wholeTable), append(keys, "")
	}
	used := f.inputsOf(i.Keys[0])
	for _, c := range f.Columns { // An index has the expression of a virtual column, and not its name.
		if slices.Contains(used, quoted(c.Name)) || f.Layout.Columns[c.Name].Virtual != "" {
			keys = append(keys, c.Name)
		}
	}
	for _, key := range keys {
		if key != f.Mapping.Key || f.Use.Order.OrdersTable {
			other := f
			other.Mapping.Key, other.Layout.PlainKeys, other.Use.Order.OrdersTable = key, !isHash(i.Keys[0]), false
			others = append(others, other)
		}
	}
	return others
}

func isHash(expression string) bool { return strings.Contains(expression, "hashtextextended(") }

// hashesAlike says whether two index keys compute their hash, if any, from the same inputs. The
// synthetic rows cannot show that. An unmapped column is NULL in them, so an index on its hash
// behaves like one for a table without a key.
func (f Facts) hashesAlike(a, b string) bool {
	return (!isHash(a) && !isHash(b)) || slices.Equal(f.inputsOf(a), f.inputsOf(b))
}

// sqlToken matches a string, a quoted name or a word. The name of a type or a function includes its
// colons or its parenthesis, so that it is not mistaken for a column.
var sqlToken = regexp.MustCompile(`(?:'[^']*')+|(?:::)?(?:"[^"]*"|[\w.])+\(?`)

// inputsOf returns the strings and the quoted columns of an expression.
func (f Facts) inputsOf(expression string) (inputs []string) {
	for _, token := range sqlToken.FindAllString(expression, -1) {
		isColumn := func(c Column) bool { return token == c.Name || token == quoted(c.Name) }
		if at := slices.IndexFunc(f.Columns, isColumn); at >= 0 {
			inputs = append(inputs, quoted(f.Columns[at].Name))
		} else if token[0] == '\'' {
			inputs = append(inputs, token)
		}
	}
	return inputs
}
