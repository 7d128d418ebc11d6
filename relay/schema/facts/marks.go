package facts

import (
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/relayfleet/relayfleet/relay/outbox"
)

// Mark is the part of a mapping that tells published rows from waiting and FAILED ones. Claims by
// shard have SentAt and FailedAt, and claims in rows have the other fields.
type Mark struct {
	SentAt, FailedAt string
	Status           string
	// Waiting holds the statuses ready and inProgress, in that order.
	Waiting, Failed []string
}

// Mark returns the mark of the settings.
func (o Outbox) Mark() Mark {
	m := o.Mapping
	if m.ByShard() {
		return Mark{SentAt: m.SentAt, FailedAt: m.FailedAt}
	}
	return Mark{Status: m.Status, Waiting: nonEmpty(m.Ready, m.InProgress), Failed: nonEmpty(m.Failed)}
}

func nonEmpty(values ...string) []string {
	return slices.DeleteFunc(values, func(value string) bool { return value == "" })
}

// Allows says whether settings with the mark own agree with m, which an index shows. Settings may
// add a status for FAILED rows where there was none.
func (m Mark) Allows(own Mark) bool {
	hasSameColumns := m.SentAt == own.SentAt && m.FailedAt == own.FailedAt && m.Status == own.Status
	keepsFailed := len(m.Failed) == 0 || (len(own.Failed) > 0 && slices.Contains(m.Failed, own.Failed[0]))
	return hasSameColumns && slices.Equal(m.Waiting, own.Waiting) && keepsFailed
}

// States returns the SQL conditions for the rows that the mark calls waiting, FAILED and published.
// Indexes do not show the status of published rows, so any other status counts as that.
func (m Mark) States(columns outbox.Columns) (waiting, failed, published string) {
	if m.Status == "" {
		unsent := columns.IsUnset(m.SentAt)
		return And(columns.IsUnset(m.FailedAt), unsent), And(columns.IsSet(m.FailedAt), unsent), columns.IsSet(m.SentAt)
	}
	isAnyOf := func(values []string) string { return columns.Comparable(m.Status) + outbox.IsAnyOf(values) }
	return isAnyOf(m.Waiting), isAnyOf(m.Failed), "NOT " + isAnyOf(slices.Concat(m.Waiting, m.Failed))
}

// The patterns match predicates as pg_get_expr prints them, up to the filter's part. Unlike other
// expressions, these cannot be evaluated over synthetic rows, because their columns are unknown.
const (
	printedColumn = `\(*("(?:[^"]|"")+"|\w+)(?:\)::(?:"[^"]*"|[\w.])+)?`
	printedValue  = `('(?:[^']|'')*'|\w+)`
)

var (
	shardPredicate = regexp.MustCompile(`^(?:` + printedColumn + ` IS (?:NOT )?NULL\) AND )?` +
		printedColumn + ` IS (?:NOT )?NULL\) AND ` + printedColumn + ` IS (?:NULL|NOT TRUE)\)`)
	waitingPredicate = regexp.MustCompile(`^` + printedColumn + ` = ANY \(('(?:[^']|'')*')`)
	failedPredicate  = regexp.MustCompile(`^` + printedColumn + ` = ` + printedValue)
	// indexName splits a name that Apply gives into the table's part and the suffix. The first need
	// not be the table's name, which may have changed.
	indexName = regexp.MustCompile(`^(.+)_([a-z]+)\d*$`)
)

// IndexedMark returns the mark for which Apply has built the index, if the index has the name and
// the shape of one that finds unpublished rows. A predicate follows a renamed column.
func (f Facts) IndexedMark(i Index) (_ Mark, isFound bool) {
	table, suffix := splitIndexName(i.Name)
	switch key := i.Keys[0]; suffix {
	case "shards", "due", "delayed", "halted":
		if parts := shardPredicate.FindStringSubmatch(i.Predicate); parts != nil && (isHash(key) || strings.Contains(key, " & ")) {
			return Mark{FailedAt: unquote(parts[2]), SentAt: unquote(parts[3])}, true
		}
	case "queue":
		if parts := waitingPredicate.FindStringSubmatch(i.Predicate); parts != nil && strings.Contains(key, "CASE") {
			return f.markInRows(table, unquote(parts[1]), unquote(parts[2]))
		}
	}
	return Mark{}, false
}

func (f Facts) markInRows(table, status, waiting string) (_ Mark, isFound bool) {
	m := Mark{Status: status}
	if pgtype.NewMap().Scan(pgtype.TextArrayOID, pgtype.TextFormatCode, []byte(waiting), &m.Waiting) != nil {
		return Mark{}, false
	}
	for n, value := range m.Waiting {
		if f.Layout.Columns.IsFlag(status) { // An array prints booleans by their first letter.
			m.Waiting[n] = map[string]string{"t": "true", "f": "false"}[value]
		}
	}
	for _, i := range f.Indexes {
		ofTable, suffix := splitIndexName(i.Name)
		isForFailedRows := ofTable == table && suffix == "failed" && kindIsTime(f.Layout.Columns[unquote(i.Keys[0])])
		if parts := failedPredicate.FindStringSubmatch(i.Predicate); isForFailedRows && parts != nil && unquote(parts[1]) == status {
			m.Failed = append(m.Failed, unquote(parts[2]))
		}
	}
	return m, true
}

func kindIsTime(c outbox.Column) bool { return strings.HasPrefix(c.Type, "timestamp") }

// IndexesBeside names the indexes that Apply has built together with i, whose mark is m. That
// includes i.
func (f Facts) IndexesBeside(i Index, m Mark) (names []string) {
	column, suffixes := m.SentAt, []string{"shards", "due", "delayed", "halted", "failed", "sent"}
	if m.Status != "" {
		column, suffixes = m.Status, []string{"suspects", "failed", "ordered", "halted", "priority", "retention"}
	}
	table, _ := splitIndexName(i.Name)
	for _, other := range f.Indexes {
		ofTable, suffix := splitIndexName(other.Name)
		hasOurName := ofTable == table && slices.Contains(suffixes, suffix)
		if other.Name == i.Name || (hasOurName && slices.Contains(f.inputsOf(other.Predicate), quoted(column))) {
			names = append(names, other.Name)
		}
	}
	return names
}

func splitIndexName(name string) (table, suffix string) {
	if parts := indexName.FindStringSubmatch(name); parts != nil {
		return parts[1], parts[2]
	}
	return "", ""
}

// unquote returns the text of a quoted name or a string constant, and any other word as it is.
func unquote(token string) string {
	if quote := token[:1]; quote == `"` || quote == "'" {
		return strings.ReplaceAll(token[1:len(token)-1], quote+quote, quote)
	}
	return token
}
