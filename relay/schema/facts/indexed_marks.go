package facts

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// This file recognises the relays' indexes, and reads from them which mark a table has had. An
// index on a hash, a shard or a CASE is recognised by its shape, because a copy of a table has
// other names. The others could be anybody's, so they also need the name that Apply gives.

// The patterns match expressions as PostgreSQL prints them, up to the filter's part. Unlike other
// expressions, these cannot be evaluated over synthetic rows, because their columns are unknown.
// Each change of a column's type can add a cast, and with it a parenthesis.
const (
	printedColumn = `\(*("(?:[^"]|"")+"|\w+)(?:\)::(?:"[^"]*"|[\w.])+)*`
	printedValue  = `\(*('(?:[^']|'')*'|\w+)`
)

var (
	shardPredicate = regexp.MustCompile(`^(?:` + printedColumn + ` IS (?:NOT )?NULL\) AND )?` +
		printedColumn + ` IS (?:NOT )?NULL\) AND ` + printedColumn + ` IS (?:NULL|NOT TRUE)\)`)
	sentPredicate      = regexp.MustCompile(`^` + printedColumn + ` IS (?:NOT NULL|TRUE)\)`)
	anyStatusPredicate = regexp.MustCompile(`^` + printedColumn + ` = ANY \(+('(?:[^']|'')*')`)
	oneStatusPredicate = regexp.MustCompile(`^` + printedColumn + ` = ` + printedValue)
	// shardKey matches the hash of a key, a shard, and the one hash of ordering mode Table.
	shardKey = regexp.MustCompile(fmt.Sprintf(`^\(*COALESCE\(hashtextextended\(| & (?:%d|0)::bigint\)*$`, shards.Count-1))
	// claimTimeKey matches the choice between the end of a lease and a due time.
	claimTimeKey = regexp.MustCompile(`^\(*\s*CASE\s+WHEN .+ THEN \(*["a-z_].*\s+ELSE \(*["a-z_].*\s+END\)*$`)
	// indexSuffix matches the end of a name that Apply gives. The rest need not be the table's name,
	// which may have been changed or shortened.
	indexSuffix = regexp.MustCompile(`_([a-z]+)\d*$`)
)

// IndexedMark returns the mark for which Apply has built the index, if it has the shape of one that
// finds unpublished rows. A predicate follows a renamed column.
func (f Facts) IndexedMark(i Index) (_ Mark, isFound bool) {
	m, isFound := f.markOfPredicate(i)
	if !isFound || m.Status == "" {
		return m, isFound
	}
	for _, other := range f.Indexes {
		if failed, isOfFailed := f.failedStatus(other, i, m); isOfFailed && !slices.Contains(m.Failed, failed) {
			m.Failed = append(m.Failed, failed)
		}
	}
	return m, true
}

// indexedClaims says for which kinds of claims the table has indexes.
func (f Facts) indexedClaims() (byShard, inRows bool) {
	for _, i := range f.Indexes {
		if m, isFound := f.markOfPredicate(i); isFound {
			byShard, inRows = byShard || m.Status == "", inRows || m.Status != ""
		}
	}
	return byShard, inRows
}

// HasRelayIndexes says whether any index shows a mark.
func (f Facts) HasRelayIndexes() bool {
	byShard, inRows := f.indexedClaims()
	return byShard || inRows
}

// markOfPredicate is IndexedMark without the status of FAILED rows, which other indexes show.
func (f Facts) markOfPredicate(i Index) (_ Mark, isFound bool) {
	if i.Unique {
		return Mark{}, false
	}
	if m := i.markByShard(); m.SentAt != "" {
		return m, len(i.Keys) == 2 && shardKey.MatchString(i.Keys[0])
	}
	m := f.markInRows(i)
	// A third column, the status or the token, chooses between the two times.
	return m, m.Status != "" && claimTimeKey.MatchString(i.Keys[0]) && len(f.columnsOf(i.Keys[0])) == 3
}

// columnsOf returns the distinct quoted columns of an expression.
func (f Facts) columnsOf(expression string) []string {
	columns := slices.DeleteFunc(f.inputsOf(expression), func(input string) bool { return input[0] != '"' })
	return slices.Compact(slices.Sorted(slices.Values(columns)))
}

func (i Index) isOnHash() bool { return len(i.Keys) == 2 && isHash(i.Keys[0]) }

func (i Index) markByShard() Mark {
	if parts := shardPredicate.FindStringSubmatch(i.Predicate); parts != nil {
		return Mark{FailedAt: unquote(parts[2]), SentAt: unquote(parts[3])}
	}
	return Mark{}
}

func (f Facts) markInRows(i Index) Mark {
	parts := anyStatusPredicate.FindStringSubmatch(i.Predicate)
	if parts == nil {
		return Mark{}
	}
	m := Mark{Status: unquote(parts[1])}
	if pgtype.NewMap().Scan(pgtype.TextArrayOID, pgtype.TextFormatCode, []byte(unquote(parts[2])), &m.Waiting) != nil {
		return Mark{}
	}
	for n, value := range m.Waiting {
		if f.Layout.Columns.IsFlag(m.Status) { // An array prints booleans by their first letter.
			m.Waiting[n] = map[string]string{"t": "true", "f": "false"}[value]
		}
	}
	return m
}

// status returns the one value of the column that the index selects.
func (i Index) status(column string) (_ string, isFound bool) {
	parts := oneStatusPredicate.FindStringSubmatch(i.Predicate)
	if parts == nil || unquote(parts[1]) != column || parts[2] == "ANY" {
		return "", false
	}
	return unquote(parts[2]), true
}

// failedStatus returns the status of FAILED rows, if i is an index of those that Apply builds
// together with the index for claims, whose mark is m.
func (f Facts) failedStatus(i, claims Index, m Mark) (_ string, isFound bool) {
	status, isFound := i.status(m.Status)
	if !isFound || i.Unique || slices.Contains(m.Waiting, status) || !f.testsNoOtherColumn(i, claims) {
		return "", false
	}
	return status, f.isByKey(i, "halted") || (f.suffixOfApply(i) == "failed" && f.isByOutcomeTime(i, claims, f.Mapping.FailedAt))
}

// IsBuiltFor says whether the index is one that Apply builds for m.
func (f Facts) IsBuiltFor(i Index, m Mark) bool {
	if own, isFound := f.IndexedMark(i); isFound {
		return own.Allows(m)
	}
	return !i.Unique && slices.ContainsFunc(f.Indexes, func(claims Index) bool {
		if own, isFound := f.IndexedMark(claims); !isFound || !own.Allows(m) {
			return false
		}
		if m.Status == "" {
			return f.isCompanionByShard(i, claims, m)
		}
		return f.isCompanionInRows(i, claims, m)
	})
}

// isCompanionByShard says whether Apply builds i together with the recognised index claims.
func (f Facts) isCompanionByShard(i, claims Index, m Mark) bool {
	if !f.testsNoOtherColumn(i, claims) || slices.Max(i.Options) != ascending {
		return false
	}
	key, isInOrder := unquote(i.Keys[0]), slices.Equal(i.Keys[1:], claims.Keys[1:])
	switch f.suffixOfApply(i) {
	case "sent":
		parts := sentPredicate.FindStringSubmatch(i.Predicate)
		isBySentTime := key == m.SentAt || (f.Layout.Columns.IsFlag(m.SentAt) && key == f.Mapping.CreatedAt)
		return parts != nil && unquote(parts[1]) == m.SentAt && isBySentTime && len(i.Keys) == 1
	case "failed":
		return i.markByShard().Allows(m) && isInOrder && key == m.FailedAt
	case "delayed", "halted": // Without a key, a row's number is its hash.
		return i.markByShard().Allows(m) && isInOrder && slices.Equal(f.inputsOf(i.Keys[0]), f.inputsOf(i.Keys[1]))
	}
	return false
}

// isCompanionInRows says whether Apply builds i together with the index for claims.
func (f Facts) isCompanionInRows(i, claims Index, m Mark) bool {
	if f.markInRows(i).Allows(m) && f.testsNoOtherColumn(i, claims) {
		isByPriority := slices.Equal(i.Keys[1:], claims.Keys)
		return isByPriority || f.isByKey(i, "ordered")
	}
	switch f.suffixOfApply(i) {
	case "retention":
		return f.markInRows(i).Status == m.Status && f.testsNoOtherColumn(i, claims) && f.isByOutcomeTime(i, claims, f.Mapping.SentAt)
	case "suspects":
		status, _ := i.status(m.Status)
		isByAttempts := i.Options[0] == descending && strings.Contains(i.Predicate, i.Keys[0]+" >= 2")
		return slices.Contains(m.Waiting, status) && isByAttempts && len(i.Keys) == len(claims.Keys)+1
	}
	_, isOfFailed := f.failedStatus(i, claims, m)
	return isOfFailed
}

// isByKey says whether the index orders the rows of each key. A stored index may be on the key
// itself, under a name with that suffix.
func (f Facts) isByKey(i Index, suffix string) bool {
	if len(i.Keys) != 2 || !slices.Contains(outbox.SupportedTypes("sequence"), f.Layout.Columns[unquote(i.Keys[1])].Type) {
		return false
	}
	return i.isOnHash() || (unquote(i.Keys[0]) == f.Mapping.Key && f.suffixOfApply(i) == suffix)
}

// isByOutcomeTime says whether the index is sorted by the time at which relays have finished a row,
// and then like the index for claims. That time is in the mapped column, or else in the due time.
func (f Facts) isByOutcomeTime(i, claims Index, mapped string) bool {
	key := unquote(i.Keys[0])
	isWritten := key == mapped || slices.Contains(f.inputsOf(claims.Keys[0]), quoted(key))
	if f.markInRows(claims).Status != f.Mapping.Status || f.IsPlanned(mapped) { // The earlier settings may have mapped any column.
		c := f.Layout.Columns[key]
		isWritten = isWritten || (strings.HasPrefix(c.Type, "timestamp") && !c.NotNull && c.Default == "")
	}
	return isWritten && slices.Equal(i.Keys[1:], claims.Keys[1:]) && slices.Max(i.Options) == ascending
}

// testsNoOtherColumn says whether the predicate of i names only columns that the predicate of the
// index for claims names too.
func (f Facts) testsNoOtherColumn(i, claims Index) bool {
	known := f.columnsOf(claims.Predicate)
	return !slices.ContainsFunc(f.columnsOf(i.Predicate), func(column string) bool { return !slices.Contains(known, column) })
}

// suffixOfApply returns the last word of the index's name, or "" if Apply gives no such name. It
// must begin with that of the table, or after a rename, like that of the index for claims.
func (f Facts) suffixOfApply(i Index) string {
	parts := indexSuffix.FindStringSubmatch(i.Name)
	if parts == nil {
		return ""
	}
	prefix, suffix := strings.TrimSuffix(i.Name, parts[0]), parts[1]
	if f.IsNamedAfter(i, sqlstore.IndexName(f.Table, suffix)) || f.Index(prefix+"_shards").Valid || f.Index(prefix+"_queue").Valid {
		return suffix
	}
	return ""
}

// unquote returns the text of a quoted name or a string constant, and any other word as it is.
func unquote(token string) string {
	if quote := token[:1]; quote == `"` || quote == "'" {
		return strings.ReplaceAll(token[1:len(token)-1], quote+quote, quote)
	}
	return token
}
