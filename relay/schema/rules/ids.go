package rules

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// The rules in this file examine the id, by which relays find a row to record its outcome, and the
// number that orders events. In most tables these are the same column.

// UniqueID requires a unique index on the id, optionally together with the partition key.
func UniqueID(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	if !f.Usable(f.Mapping.ID, f.Mapping.PartitionKey) || hasUniqueID(f) {
		return nil, nil
	}
	advice, statements, err := uniqueIDRemedy(ctx, db, f)
	return []Finding{{
		Code: problem.IDNotUnique, Severity: Blocking, Details: []string{"id"}, Advice: advice, Statements: statements,
		Message: fmt.Sprintf("no primary key or unique index covers the values of %s, "+
			"so a settle could change the wrong rows and would read the whole table", quoted(f.Mapping.ID)),
	}}, err
}

func hasUniqueID(f facts.Facts) bool {
	isOther := func(column string) bool { return column != f.Mapping.ID && column != f.Mapping.PartitionKey }
	return slices.ContainsFunc(f.Indexes, func(i facts.Index) bool {
		return isUniqueKey(i) && slices.Contains(i.Columns, f.Mapping.ID) && !slices.ContainsFunc(i.Columns, isOther)
	})
}

// isUniqueKey says whether an index makes plain columns unique in all rows.
func isUniqueKey(i facts.Index) bool {
	return i.Unique && i.Valid && i.Predicate == "true" && len(i.Columns) == len(i.Keys)
}

// uniqueIDRemedy says how to make the id unique. It returns a statement only if PostgreSQL can
// build a unique index.
func uniqueIDRemedy(ctx context.Context, db *facts.Session, f facts.Facts) (remedy string, statements []string, err error) {
	m := f.Mapping
	keys, err := db.QueryNames(ctx, f.Render("check_partition_keys", nil), f.TableOID())
	keys = slices.DeleteFunc(keys, func(name string) bool { return name == m.ID })
	switch {
	case err != nil:
		return "", nil, err
	case len(keys) > 1 || slices.ContainsFunc(keys, func(name string) bool { return !suitsPartitionKey(f, name) }):
		return "partition the table by one plain column beside the id (" + list(outbox.SupportedTypes("partition_key")) +
			"), or give each partition a fleet of its own", nil, nil
	case len(keys) == 1 && keys[0] != m.PartitionKey:
		return fmt.Sprintf("map columns.partitionKey to %s, by which the table is partitioned", quoted(keys[0])), nil, nil
	case f.Layout.Columns[m.ID].Virtual != "" || f.Layout.Columns[m.PartitionKey].Virtual != "":
		return "map a stored column: PostgreSQL cannot index a virtual one", nil, nil
	}
	repeats, err := db.QueryBool(ctx, f.Render("check_duplicate_ids", nil))
	if repeats || err != nil {
		return "several rows have the same id: map columns.id to a unique column" + compositeKeyRemedy(f), nil, err
	}
	create := "CREATE UNIQUE INDEX CONCURRENTLY"
	if f.Relation.Partitioned {
		create = "CREATE UNIQUE INDEX"
	}
	return "add a unique index" + compositeKeyRemedy(f), []string{fmt.Sprintf("%s ON %s (%s);", create, f.Table.SQL(), f.UniqueKey())}, nil
}

// compositeKeyRemedy suggests mapping the partition key if the id is unique together with one more
// column. Otherwise it returns "".
func compositeKeyRemedy(f facts.Facts) string {
	for _, i := range f.Indexes {
		id := slices.Index(i.Columns, f.Mapping.ID)
		isPairWithID := len(i.Columns) == 2 && id >= 0
		if isUniqueKey(i) && isPairWithID && suitsPartitionKey(f, i.Columns[1-id]) {
			return fmt.Sprintf(", or map columns.partitionKey to %s, with which the id is unique", quoted(i.Columns[1-id]))
		}
	}
	return ""
}

func suitsPartitionKey(f facts.Facts, name string) bool {
	return slices.Contains(outbox.SupportedTypes("partition_key"), f.Layout.Columns[name].Type)
}

// NullableID blocks if the id or the partition key may be NULL, which a unique index allows. Relays
// could not find such a row to record it as sent, and would publish it again and again.
func NullableID(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	if !f.Usable(f.Mapping.ID, f.Mapping.PartitionKey) || !hasUniqueID(f) {
		return nil, nil
	}
	roles, columns, statements, err := findNullable(ctx, db, f, "", "id", "partition_key")
	if len(roles) == 0 {
		return nil, err
	}
	return []Finding{{
		Code: problem.IDNotUnique, Severity: Blocking, Details: roles, Statements: statements,
		Message: "columns that identify a row may be NULL, and a settle would not find such a row: " + list(columns),
		Advice:  forbidNullAdvice,
	}}, nil
}

// RisingNumber blocks if the column that orders events does not rise with every insert, and gives
// the remedy.
func RisingNumber(f facts.Facts) []Finding {
	cause := f.OrderProblem()
	if cause == nil {
		return nil
	}
	number, sequence := f.Mapping.Order(), f.Layout.Sequence
	// Adding the number column was interrupted: it has its sequence, but still allows NULL.
	isHalfAdded := f.CanAddNumber() && !f.Layout.Columns[number].NotNull && strings.HasPrefix(f.Column(number).Default, "nextval(")
	found := Finding{Code: cause.Code, Severity: Blocking, Details: cause.Details, Message: cause.Error()}
	switch {
	case isHalfAdded && sequence.Cache <= 1 && !sequence.Cycles:
		// The sequence itself keeps the order, so only the column has to be finished.
		found.Advice, found.additive = "number the remaining rows and forbid NULL; schema apply does it while writers go on", true
		if canBackfill(f) {
			found.Statements = ddl.Backfill(f)
		}
	case sequence.Increment > 0 && (sequence.Cache > 1 || sequence.Cycles):
		// The sequence counts upwards, but caching or cycling hands out numbers out of order.
		found.Advice = "change the sequence, or set ordering.mode to None"
		found.Statements = []string{"ALTER SEQUENCE " + sequence.Name + " CACHE 1 NO CYCLE;"}
	default:
		found.Advice = "change the column, or map columns.sequence to a new name: schema apply adds that column while writers go on"
	}
	return []Finding{found}
}

// canBackfill says whether a backfill can find each row by its id, and tell whether it is
// published. Other findings say why it cannot.
func canBackfill(f facts.Facts) bool {
	m := f.Mapping
	return f.Usable(m.ID, m.PartitionKey, m.CreatedAt, m.Status, m.SentAt) && hasUniqueID(f)
}

// SequenceOrder blocks while the sequence may break the order of keys, and reports only the first
// cause. wasReadable says that an earlier check of this relay could read the sequence. If it no
// longer can, the table was probably replaced, and its new sequence starts at 1.
func SequenceOrder(wasReadable bool) Query {
	return func(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
		if f.IsUnnumbered() {
			return nil, nil
		}
		s := f.Layout.Sequence
		// The column takes its numbers straight from a sequence, whose position this role cannot
		// read.
		lacksGrant := s.Name != "" && !s.Computed && !s.HasPosition()
		if wasReadable && lacksGrant {
			return []Finding{{
				Code: problem.PermissionDenied, Severity: Blocking, Details: []string{"sequence"},
				Message: "the role lacks SELECT on sequence " + s.Name + ", by which the relay verifies the order of keys",
				Advice:  "grant it", Statements: []string{ddl.GrantSequence(f.Table, s, f.Server.Role)},
			}}, nil
		}
		if !f.AllUsable() || len(f.InvalidStatuses) > 0 { // The numbers of the waiting rows cannot be read.
			return nil, nil
		}
		if found, err := sequenceBehind(ctx, db, f); found != nil || err != nil {
			return found, err
		}
		return repeatedNumbers(ctx, db, f)
	}
}

const renumberByHand = "suspend the fleet, move the sequence above the highest number, and give the rows that were inserted " +
	"since it fell behind new numbers, in their order"

// sequenceBehind blocks while new rows get lower numbers than unpublished ones.
func sequenceBehind(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	if !f.Layout.Sequence.HasPosition() {
		return nil, nil
	}
	if behind, err := isSequenceBehind(ctx, db, f); !behind {
		return nil, err
	}
	cause := sqlstore.Config(f.Store()).SequenceBehind()
	found := Finding{Code: cause.Code, Severity: Blocking, Details: cause.Details, Message: cause.Error(), Advice: renumberByHand}
	possible, err := canRenumber(ctx, db, f)
	if possible {
		found.Advice = "move the sequence above the highest number and renumber the rows inserted since it fell behind; " +
			"setval alone leaves those out of order"
		found.Statements = []string{ddl.Renumber(f, renumbersAll(f.Mapping))}
	}
	if !f.Column(f.Mapping.Order()).Identity { // GENERATED ALWAYS refuses the application's numbers.
		found.Advice = "if the application supplies this number, as Hibernate does with a sequence of its own, " +
			"the next insert breaks the order again: " +
			"map columns.sequence to a new name, and schema apply adds that column. Otherwise " + found.Advice
	}
	return []Finding{found}, err
}

// isSequenceBehind says whether an unpublished row has a number above the sequence's current value.
// It checks only a sample if columns are missing or a full search would be costly. That is so for
// claims by shard on an unused or unindexed table, and in a periodic check that cannot search by
// the primary key.
func isSequenceBehind(ctx context.Context, db *facts.Session, f facts.Facts) (bool, error) {
	isBounded := f.Mapping.ByShard() && !numbersMayRepeat(f.Mapping)
	isAffordable := isBounded || !f.Caller.IsPeriodic()
	searchesAll := len(f.Planned) == 0 && isAffordable
	if searchesAll && f.Mapping.ByShard() {
		claims, err := facts.FindEquivalentIndex(ctx, db, f, f.StoreSQL().Indexes(f.Layout)[0])
		if err != nil {
			return false, err
		}
		searchesAll = claims != "" && !f.IsUnused()
	}
	if !searchesAll {
		return db.Search(ctx, f.Render("check_sequence_sample", facts.Fragments{"Position": f.SequencePosition()}))
	}
	_, behind := f.StoreSQL().SequenceQueries(f.Layout)
	return db.Search(ctx, behind)
}

// repeatedNumbers blocks if waiting rows share a number. If the column is not unique, a restarted
// sequence can catch up by itself, and sequenceBehind then no longer notices it. Other repeated
// numbers only get a warning.
func repeatedNumbers(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	if !f.Use.Order.ByKey || !numbersMayRepeat(f.Mapping) {
		return nil, nil
	}
	number, err := findRepeatedNumber(ctx, db, f, nil)
	switch {
	case err != nil:
		return nil, err
	case number == nil:
		return recentlyRepeatedNumbers(ctx, db, f)
	case *number == sqlstore.HistoryNumber:
		return []Finding{repeatedNumberWarning(f, *number)}, nil
	}
	found := Finding{
		Code: problem.SequenceBehind, Severity: Blocking, Details: []string{"sequence"}, Advice: renumberByHand,
		Message: fmt.Sprintf("unpublished rows have the same number in column %s, such as %d: %s",
			quoted(f.Mapping.Order()), *number, causesOfRepeats),
	}
	possible, err := canRenumber(ctx, db, f)
	if possible && renumbersAll(f.Mapping) {
		found.Advice = "renumber the unpublished rows in the order of their creation; writers wait meanwhile"
		found.Statements = []string{ddl.Renumber(f, true)}
	}
	found.Advice = declareReadOnly + "; then " + found.Advice
	return []Finding{found}, err
}

const (
	causesOfRepeats = "the application writes the column, or its sequence was restarted or not restored"
	declareReadOnly = "if your ORM's model has the column, declare it read-only"
)

// recentlyRepeatedNumbers warns of a repeated number among the delayed and FAILED rows, and those
// of the last hour. While relays keep up, a check seldom finds two rows waiting.
func recentlyRepeatedNumbers(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	m, condition := f.Mapping, f.Unpublished()
	takesAnyNumber := m.Order() != m.ID && !f.Column(m.Order()).Identity
	if !takesAnyNumber || f.Caller.IsWaiting || len(f.Planned) > 0 {
		return nil, nil
	}
	if m.CreatedAt != "" {
		condition = fmt.Sprintf("(%s OR (%s > statement_timestamp() - interval '1 hour' AND %s <> %d))",
			condition, f.Layout.Columns.Time(m.CreatedAt), quoted(m.Order()), sqlstore.HistoryNumber)
	}
	number, err := findRepeatedNumber(ctx, db, f, facts.Fragments{"Table": f.Sample(), "Waiting": facts.And(condition, f.Filter())})
	if number == nil {
		return nil, err
	}
	return []Finding{repeatedNumberWarning(f, *number)}, nil
}

// findRepeatedNumber returns nil if no number is repeated, or if the search times out.
func findRepeatedNumber(ctx context.Context, db *facts.Session, f facts.Facts, among facts.Fragments) (*int64, error) {
	found, err := facts.QueryRow[struct{ Number *int64 }](ctx, db, f.Render("check_duplicate_numbers", among))
	if isTimeout(err) {
		return nil, nil
	}
	return found.Number, err
}

func repeatedNumberWarning(f facts.Facts, number int64) Finding {
	found := Finding{
		Code: problem.SequenceUnverified, Severity: Warning, Details: []string{"sequence"},
		Message: fmt.Sprintf("rows have the same number in column %s, such as %d, so their events may be out of order: ",
			quoted(f.Mapping.Order()), number),
	}
	if number != sqlstore.HistoryNumber {
		found.Message += causesOfRepeats
		found.Advice = declareReadOnly + "; the warning ends when those rows are published and an hour old"
		return found
	}
	found.Message += "they were published before the column was added, and are to be published again"
	found.Advice = "if their order matters, suspend the fleet and number them"
	found.Statements = []string{ddl.NumberOldRows(f)}
	return found
}

// numbersMayRepeat says whether two rows can have the same number in the column that orders events.
func numbersMayRepeat(m outbox.Mapping) bool {
	// Only the id is known to be unique, and with a partition key only together with that key.
	return m.Order() != m.ID || (m.ByShard() && m.PartitionKey != "")
}

// renumbersAll says whether a repair must renumber all unpublished rows, and not only those
// inserted since the sequence fell behind. If numbers can repeat, they do not tell the two apart.
func renumbersAll(m outbox.Mapping) bool { return m.ByShard() && numbersMayRepeat(m) }

// canRenumber says whether a statement can repair the rows' numbers. That needs each row's time of
// creation, which alone tells new rows from old ones, and no foreign key, which would refuse a new
// id.
func canRenumber(ctx context.Context, db *facts.Session, f facts.Facts) (bool, error) {
	references, err := facts.ForeignKeys(ctx, db, f)
	created := f.Mapping.CreatedAt
	if err != nil {
		return false, err
	}
	if !f.HasColumn(created) || len(references) > 0 || f.Layout.Sequence.Computed {
		return false, nil
	}
	if f.Layout.Columns[created].NotNull {
		return true, nil
	}
	lacksTime, err := hasNull(ctx, db, f, created, facts.And(f.Unpublished(), f.Filter()))
	return !lacksTime, err
}

// UnverifiedSequence warns if relays cannot verify that the numbers that order events rise.
func UnverifiedSequence(f facts.Facts) []Finding {
	found := Finding{
		Code: problem.SequenceUnverified, Severity: Warning, Details: []string{"sequence"},
		Advice: "unless the numbers rise with every insert, map columns.sequence to a new name: schema apply adds that column",
	}
	switch sequence := f.Layout.Sequence; {
	case f.IsUnnumbered():
		return nil
	case sequence.Computed:
		found.Message = "the numbers that order events are computed from sequence " + sequence.Name +
			", so relays cannot tell whether it is behind"
	case sequence.Name != "" && !sequence.Readable:
		found.Message = "the role may not read sequence " + sequence.Name +
			": if it is behind, as after a restore, the order of keys breaks unnoticed"
		if f.Mapping.ByShard() {
			found.Message += "; the relays' work may also grow with dead rows"
		}
		found.Advice, found.Statements = "grant it", []string{ddl.GrantSequence(f.Table, sequence, f.Server.Role)}
	case sequence.Increment > 1:
		found.Message = "sequence " + sequence.Name + " has an increment above 1: " +
			"an application that takes ids in blocks, as Hibernate does, breaks the order of keys"
	default:
		return nil
	}
	return []Finding{found}
}

// CachedSequence warns of a sequence that hands out numbers in blocks. Claims by shard move past
// the numbers that a session has cached, and only their periodic search finds such a row. With
// ordering by key, RisingNumber blocks instead. Unordered claims in rows go by time and are not
// affected.
func CachedSequence(f facts.Facts) []Finding {
	sequence := f.OrderSequence
	if !f.Mapping.ByShard() || f.Use.Order.ByKey || sequence.Cache <= 1 {
		return nil
	}
	return []Finding{{
		Code: problem.SequenceCached, Severity: Warning, Details: []string{"sequence"},
		Message: fmt.Sprintf("sequence %s has CACHE %d, so sessions insert numbers that relays have already passed, "+
			"and those events wait for seconds", sequence.Name, sequence.Cache),
		Advice: "give it CACHE 1", Statements: []string{"ALTER SEQUENCE " + sequence.Name + " CACHE 1;"},
	}}
}

// ReusedSequence warns of a sequence that is below the ids of published rows, because inserts fail
// when it reaches them. It needs a table without a blocking finding.
func ReusedSequence(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	sequence := f.Layout.Sequence
	if !sequence.HasPosition() || f.Mapping.Order() != f.Mapping.ID { // Only the id has an index for its maximum.
		return nil, nil
	}
	if reused, err := db.Search(ctx, f.Render("check_sequence_reused", facts.Fragments{"Position": f.SequencePosition()})); !reused {
		return nil, err
	}
	highest := fmt.Sprintf("(SELECT max(%s) FROM %s)", quoted(f.Mapping.ID), f.Target())
	return []Finding{{
		Code: problem.SequenceReused, Severity: Warning, Details: []string{"sequence"},
		Message:    "sequence " + sequence.Name + " is below the ids of published rows: inserts fail when it reaches them",
		Advice:     "move it above the highest id",
		Statements: []string{fmt.Sprintf("SELECT setval(%s, GREATEST(nextval(%[1]s), %s));", literal(sequence.Name), highest)},
	}}, nil
}

// SequenceRange warns when four fifths of a column's numbers are used. An outbox is almost empty,
// so nobody else would notice before the application's inserts fail.
func SequenceRange(ctx context.Context, db *facts.Session, f facts.Facts) (found []Finding, _ error) {
	for _, n := range f.Numbers {
		isUsed, err := isMostlyUsed(ctx, db, f, n)
		if err != nil {
			return nil, err
		}
		if !isUsed {
			continue
		}
		end, bound := n.Max, "MAXVALUE"
		if n.Sequence.Increment < 0 {
			end, bound = n.Min, "MINVALUE"
		}
		var statements []string
		advice := "widen the sequence"
		if f.Layout.Columns[n.Column].Type != "bigint" {
			statements = []string{fmt.Sprintf("ALTER TABLE %s ALTER %s TYPE bigint;", f.Relation.Root, quoted(n.Column))}
			advice = "change the column and its sequence to bigint; that rewrites the table under a lock, so do it while the table is small"
		}
		found = append(found, Finding{
			Code: problem.SequenceRunsOut, Severity: Warning, Advice: advice,
			Message: fmt.Sprintf("sequence %s has used four fifths of the numbers of column %s: "+
				"the application's inserts will fail after %d",
				n.Sequence.Name, quoted(n.Column), end),
			Statements: append(statements, fmt.Sprintf("ALTER SEQUENCE %s AS bigint NO %s;", n.Sequence.Name, bound)),
		})
	}
	return found, nil
}

func isMostlyUsed(ctx context.Context, db *facts.Session, f facts.Facts, n facts.Number) (bool, error) {
	s, fifth := n.Sequence, n.Max/5-n.Min/5
	if s.Cycles && s.Min == n.Min && s.Max == n.Max { // It starts again before the column overflows.
		return false, nil
	}
	search := facts.Fragments{"Relation": s.Name, "Column": "last_value", "Comparison": ">=", "Limit": n.Max - fifth}
	if s.Increment < 0 {
		search["Comparison"], search["Limit"] = "<=", n.Min+fifth
	}
	isIndexedID := n.Column == f.Mapping.ID && hasUniqueID(f)
	switch {
	case s.Readable:
	case isIndexedID && n.IsNarrow() && f.Usable(n.Column):
		// The sequence is unreadable, so the ids in the table show how far it has come. That needs
		// an indexed, readable id, and matters only for a narrow range (at most 32 bits).
		search["Relation"], search["Column"] = f.Target(), quoted(n.Column)
	default:
		return false, nil
	}
	query := f.Render("check_sequence_used", search)
	if isUsed, err := db.Search(ctx, query); !isUsed {
		return false, err
	}
	return db.Search(ctx, query) // One read of last_value can be 32 ahead; see sequencePosition in shared_table.sql.
}
