package facts

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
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

// HasUnpublished says whether the mark has that status for waiting or FAILED rows.
func (m Mark) HasUnpublished(status string) bool {
	return slices.Contains(m.Waiting, status) || slices.Contains(m.Failed, status)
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
	// indexSuffix matches the end of a name that Apply gives. The rest need not be the table's name,
	// which may have been changed or shortened.
	indexSuffix = regexp.MustCompile(`_([a-z]+)\d*$`)
)

// IndexedMark returns the mark for which Apply has built the index, if the index has the name and
// the shape of one that finds unpublished rows. A predicate follows a renamed column.
func (f Facts) IndexedMark(i Index) (_ Mark, isFound bool) {
	switch key := i.Keys[0]; i.suffix() {
	case "shards", "due", "delayed", "halted":
		if m := i.markByShard(); m.SentAt != "" && (isHash(key) || strings.Contains(key, " & ")) {
			return m, true
		}
	case "queue":
		if parts := waitingPredicate.FindStringSubmatch(i.Predicate); parts != nil && strings.Contains(key, "CASE") {
			return f.markInRows(unquote(parts[1]), unquote(parts[2]))
		}
	}
	return Mark{}, false
}

func (i Index) suffix() string {
	if parts := indexSuffix.FindStringSubmatch(i.Name); parts != nil && !i.Unique {
		return parts[1]
	}
	return ""
}

func (i Index) markByShard() Mark {
	if parts := shardPredicate.FindStringSubmatch(i.Predicate); parts != nil {
		return Mark{FailedAt: unquote(parts[2]), SentAt: unquote(parts[3])}
	}
	return Mark{}
}

func (f Facts) markInRows(status, waiting string) (_ Mark, isFound bool) {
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
		if parts := failedPredicate.FindStringSubmatch(i.Predicate); parts != nil && i.suffix() == "failed" && f.IsBuiltFor(i, m) {
			m.Failed = append(m.Failed, unquote(parts[2]))
		}
	}
	return m, true
}

// IsBuiltFor says whether the index has the name and the shape of one that Apply builds for m.
func (f Facts) IsBuiltFor(i Index, m Mark) bool {
	if own, isFound := f.IndexedMark(i); isFound {
		return own.Allows(m)
	}
	key, inputs := unquote(i.Keys[0]), f.inputsOf(i.Predicate)
	isByTime := strings.HasPrefix(f.Layout.Columns[key].Type, "timestamp")
	testsMark := len(inputs) > 0 && inputs[0] == quoted(cmp.Or(m.Status, m.SentAt))
	switch suffix := i.suffix(); {
	case !f.hasNameOfApply(i):
		return false
	case m.Status == "" && suffix == "sent":
		return testsMark && isByTime && len(i.Keys) == 1
	case m.Status == "":
		return slices.Contains([]string{"delayed", "halted", "failed"}, suffix) && i.markByShard().Allows(m)
	case suffix == "failed", suffix == "retention":
		return testsMark && isByTime && key != f.Mapping.CreatedAt
	default:
		return slices.Contains([]string{"suspects", "ordered", "halted", "priority"}, suffix) && testsMark && len(i.Keys) > 1
	}
}

// hasNameOfApply says whether the name begins with that of the table, or after a rename, like that
// of the index for claims.
func (f Facts) hasNameOfApply(i Index) bool {
	prefix := indexSuffix.ReplaceAllString(i.Name, "")
	return f.IsNamedAfter(i, sqlstore.IndexName(f.Table, i.suffix())) || f.Index(prefix+"_shards").Valid || f.Index(prefix+"_queue").Valid
}

// unquote returns the text of a quoted name or a string constant, and any other word as it is.
func unquote(token string) string {
	if quote := token[:1]; quote == `"` || quote == "'" {
		return strings.ReplaceAll(token[1:len(token)-1], quote+quote, quote)
	}
	return token
}
