package rules

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// History blocks claims by shard if a previous publisher seems to have marked its published rows in
// an unmapped column, such as processed_at. Relays would publish those rows again.
func History(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	markers, err := findMarkers(ctx, db, f)
	if len(markers) == 0 {
		return nil, err
	}
	if isLost, err := hasLostMark(ctx, db, f); isLost || err != nil { // No choice helps then, and Columns has the fix.
		return nil, err
	}
	found := historyFinding(f, markers)
	switch {
	case f.Caller.IsWaiting && f.IsServed():
		found.Message += ": if no other publisher has sent them, run schema apply --existing-rows publish"
	case f.Caller.IsWaiting: // A blocked relay logs only the message, so add the advice to it.
		found.Message += ": map the column, or decide by schema apply --existing-rows publish or skip"
	case f.Caller.IsOwner:
		existing, err := DescribeRows(ctx, db, f, facts.PublishRows)
		if err != nil {
			return nil, err
		}
		found.Message += ". With --existing-rows publish: " + existing
	}
	if f.NeedsRetentionPolicy {
		found.Details = append([]string{problem.DetailRetention}, found.Details...)
		found.Advice += ". Besides, " + RetentionQuestion
	}
	return []Finding{found}, nil
}

func historyFinding(f facts.Facts, markers []marker) Finding {
	var columns []string
	for _, m := range markers {
		columns = append(columns, m.describe())
	}
	return Finding{
		Code: problem.StatusUnmapped, Severity: Blocking, Details: markerDetails(markers), Advice: historyAdvice(f),
		Message: "unmapped columns may mark rows as published: " + list(columns) +
			". Claims by shard ignore them, so relays would publish those rows again",
	}
}

// historyAdvice comes without SQL, because only the user knows what the columns mean.
func historyAdvice(f facts.Facts) string {
	sentAt := quoted(f.Mapping.SentAt)
	if f.IsServed() {
		return "relays have served this table, so mapping such a column or skipping the rows could lose waiting events. " +
			"If another publisher has sent some of them, stop it and set " + sentAt + " in those rows. " +
			"Then run schema apply with --existing-rows publish, which has the rows without " + sentAt + " published"
	}
	advice := "map such a column if it marks only rows that have been sent: " +
		"a time or a boolean as columns.sentAt, a status as columns.status of preset Relayfleet. " +
		"Or stop the previous publisher and run schema apply with --existing-rows publish, which has the rows without " + sentAt +
		" published, or with --existing-rows skip, which marks them as published, also those that were never sent. " +
		"To leave a status unmapped, first carry it over: see docs/guides/existing-tables-recipes.md#a-table-with-a-status-column"
	// The table has every column that relays need, yet their crash table is missing.
	mayHaveLostCrashTable := len(f.Planned) == 0 && !f.Crashes().Exists && f.Crashes().InsteadOf == ""
	if mayHaveLostCrashTable {
		advice += ". If relays have served the table until " + f.Crashes().Name + " was dropped, choose publish"
	}
	return advice
}

// markerDetails names the likeliest markers for the status. It names only a few, because a Job's
// result is limited to 4 KB.
func markerDetails(markers []marker) []string {
	const maxNamed = 5
	markers = slices.SortedStableFunc(slices.Values(markers), func(a, b marker) int { return int(b.evidence - a.evidence) })
	details := []string{"status"}
	for _, m := range markers[:min(len(markers), maxNamed)] {
		details = append(details, problem.DetailCandidatePrefix+m.column.Name)
	}
	return details
}

// HasHistory says whether an unmapped column seems to mark rows as already published.
func HasHistory(ctx context.Context, db *facts.Session, f facts.Facts) (bool, error) {
	markers, err := findMarkers(ctx, db, f)
	return len(markers) > 0, err
}

// evidence says how sure it is that a column marks rows as published.
type evidence int

const (
	noMarker evidence = iota
	// possibleMarker is a column whose type and values would suit a marker.
	possibleMarker
	// likelyMarker is a flag or a time that is set, or a column whose name or value speaks of
	// publishing.
	likelyMarker
	// knownMarker is a column with a well-known name and value, such as status = 'SENT'.
	knownMarker
)

// marker is an unmapped column that may mark rows as published.
type marker struct {
	column   facts.Column
	evidence evidence
	timedOut bool
}

// describe names the column for a message. It includes none of its values, because the message is
// logged.
func (m marker) describe() string {
	if m.timedOut {
		return quoted(m.column.Name) + " (the search has timed out)"
	}
	return quoted(m.column.Name) + " (" + m.column.Type + ")"
}

// knownMarkers are the columns by which the presets and common pollers mark published rows. They
// block even a table that relays have served, so a new entry could stop working fleets at an
// upgrade.
var knownMarkers = []struct {
	names       []string
	isPublished string
}{
	{[]string{"status", "state"}, "upper(%s::text) IN ('SENT', 'PUBLISHED', 'PROCESSED')"},
	{[]string{"send_status"}, "upper(%s::text) IN ('SENT', 'PUBLISHED', 'PROCESSED', '2', '4', '5')"},
	{[]string{"sent", "published", "processed"}, "%s::text IN ('true', '1')"},
	{[]string{"sent_at", "published_at", "processed_at"}, "%s IS NOT NULL"},
}

// The patterns match a name or a value in snake case.
var (
	stateName = regexp.MustCompile(`(^|_)(status|state|stage|phase|send|ack|archived|deleted|` +
		facts.SentWords + `|` + facts.DoneWords + `)(_|$)`)
	doneValue = regexp.MustCompile(`^(sent|done|ok|acked|published|processed|delivered|dispatched|` +
		`completed?|handled|relayed|forwarded|finished|success|succeeded)$`)
	// contentName is a column that describes the event, and not what has become of it.
	contentName = regexp.MustCompile(`(^|_)(created|updated|modified|occurred|inserted|enqueued|scheduled|expires|` +
		`tenant|region|trace(parent|state)?|tracing\w*)(_|$)|` +
		`(type|kind|name|key|version|topic|destination|channel|source|subject|context|priority|address|concurrency|` +
		`(aggregate|entity|correlation|causation|user|span|event)_?id)$`)
	wordBreak = regexp.MustCompile(`([a-z0-9])([A-Z])`)
)

// waitingValues are the values that never mean "published", in whichever column they appear.
const waitingValues = "'', '0', 'false', 'n', 'no', 'new', 'ready', 'pending', 'waiting', 'queued', 'scheduled', 'unsent', 'unpublished'"

// fewValues is the largest number of distinct values with which a column still looks like a status.
const fewValues = 10

// findMarkers returns the unmapped columns that may mark rows as published, judging by the rows
// that relays would publish. A column whose search times out is included, because a missed row
// would be published again.
func findMarkers(ctx context.Context, db *facts.Session, f facts.Facts) (found []marker, _ error) {
	if f.Adoption.IsChosen() || !f.Usable(f.Mapping.SentAt, f.Mapping.FailedAt, f.Mapping.Filter.Column) {
		return nil, nil
	}
	required, err := requiredEvidence(ctx, db, f)
	if err != nil {
		return nil, err
	}
	for _, c := range f.UnmappedColumns() {
		m, err := judgeColumn(ctx, db, f, c, required)
		if isTimeout(err) {
			return append(found, marker{column: c, timedOut: true}), nil
		}
		if err != nil {
			return nil, err
		}
		if m.evidence >= required {
			found = append(found, m)
		}
	}
	return found, nil
}

func isTimeout(err error) bool { return err != nil && postgres.Classify(err).Overload }

// requiredEvidence returns how strongly an unmapped column must look like a "published" marker to
// block relays. More is required once the table has been checked or used, because its rows are then
// more likely to be unpublished events than a previous publisher's leftovers.
func requiredEvidence(ctx context.Context, db *facts.Session, f facts.Facts) (evidence, error) {
	m := f.Mapping
	mayHaveAdoptionRecord := f.Crashes().Exists || f.Caller.IsRelay
	switch {
	case f.IsServed(), f.IsOfEarlierVersion():
		return knownMarker, nil
	case mayHaveAdoptionRecord && !f.Crashes().IsUsable(): // Another finding says why the record cannot be read.
		return knownMarker, nil
	case f.Adoption.State == facts.AdoptionChecked:
		return likelyMarker, nil
	case !f.HasColumn(m.SentAt) || len(f.UnmappedColumns()) == 0:
		return possibleMarker, nil
	}
	isMarked := facts.And(f.Layout.Columns.IsSet(m.SentAt), f.Filter())
	marked, err := db.Search(ctx, f.Render("check_rows_exist", facts.Fragments{"Condition": isMarked}))
	if marked { // The previous publisher's marker is probably the mapped one.
		return likelyMarker, err
	}
	hasCreationTime := !f.IsPlanned(m.CreatedAt) && f.Usable(m.CreatedAt)
	hasAllRelayColumns := len(f.Planned) == 0
	// No row has sentAt set. The age of the rows, tested below, can explain that only if they have
	// a creation time and sentAt is the application's column. If no column is missing, sentAt may
	// have been added for relays, so even weak evidence counts.
	if err != nil || hasAllRelayColumns || !hasCreationTime {
		return possibleMarker, err
	}
	// The sentAt column is the application's, and no row has it set. If some rows are old, the
	// previous publisher probably marks another column. If all are recent, they may just be
	// waiting.
	isOld := fmt.Sprintf("(%s > statement_timestamp() - interval '1 hour') IS NOT TRUE", f.Layout.Columns.Time(m.CreatedAt))
	old, err := facts.HasRow(ctx, db, f, facts.And(f.Unmarked(), isOld))
	if old || isTimeout(err) {
		return possibleMarker, nil
	}
	return likelyMarker, err
}

func judgeColumn(ctx context.Context, db *facts.Session, f facts.Facts, c facts.Column, required evidence) (marker, error) {
	for _, known := range knownMarkers {
		if !slices.Contains(known.names, c.Name) {
			continue
		}
		isPublished := fmt.Sprintf(known.isPublished, quoted(c.Name))
		if found, err := hasUnmarkedRow(ctx, db, f, isPublished); found || err != nil {
			return marker{column: c, evidence: knownMarker}, err
		}
	}
	shape := f.Layout.Columns[c.Name]
	// The rest guesses from the column's values. That is pointless if only well-known markers
	// count, if the type cannot hold a mark, or if the payload is generated from the column.
	if required == knownMarker || kindOf(shape.Type) == otherKind || isEnvelope(f, c.Name) {
		return marker{}, nil
	}
	condition := quoted(c.Name) + " IS NOT NULL"
	if c.Default != "true" { // If new rows are true, false may be the mark.
		condition = "lower(" + quoted(c.Name) + "::text) NOT IN (" + waitingValues + ")"
	}
	values, err := db.QueryNames(ctx, f.Render("check_column_values",
		facts.Fragments{"Column": quoted(c.Name), "Condition": facts.And(f.Unmarked(), condition), "Limit": fewValues + 1}))
	return marker{column: c, evidence: evidenceOf(c.Name, shape, values)}, err
}

// hasUnmarkedRow says whether a row that relays would publish meets the condition.
func hasUnmarkedRow(ctx context.Context, db *facts.Session, f facts.Facts, condition string) (bool, error) {
	searches := splitByIndex(f, facts.And(f.Unmarked(), condition))
	if f.IsServed() { // Relays have delayed the other rows themselves, perhaps to republish them.
		searches = searches[:1]
	}
	return hasAnyRow(ctx, db, f, searches)
}

// splitByIndex turns a condition on waiting rows into one for the queued rows and one for the
// delayed rows, if the table is in use by shard. Each state has its own index, and a search for
// both would read the whole table.
func splitByIndex(f facts.Facts, condition string) []string {
	due := f.Mapping.NextAttemptAt
	if !f.Mapping.ByShard() || f.IsUnused() || !f.Usable(due) {
		return []string{condition}
	}
	return []string{facts.And(condition, quoted(due)+" IS NULL"), facts.And(condition, quoted(due)+" IS NOT NULL")}
}

func hasAnyRow(ctx context.Context, db *facts.Session, f facts.Facts, conditions []string) (bool, error) {
	for _, condition := range conditions {
		if found, err := facts.HasRow(ctx, db, f, condition); found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// isEnvelope says whether the payload or the headers are generated from the column.
func isEnvelope(f facts.Facts, name string) bool {
	return isGeneratedFrom(f, f.Mapping.Payload, name) || isGeneratedFrom(f, f.Mapping.Headers, name)
}

// isGeneratedFrom says whether the named column is generated from the column source.
func isGeneratedFrom(f facts.Facts, name, source string) bool {
	c := f.Column(name)
	return c.Generated && slices.ContainsFunc(sqlWord.FindAllString(c.Default, -1), func(word string) bool {
		return word == source || word == quoted(source)
	})
}

// sqlWord matches a name, and a literal so that the words within it are skipped.
var sqlWord = regexp.MustCompile(`'(?:[^']|'')*'|"(?:[^"]|"")*"|\w+`)

type typeKind int

const (
	otherKind typeKind = iota
	flagKind
	timeKind
	labelKind
)

// labelTypes are the types in which an application may store a status.
var labelTypes = []string{"text", "character varying", "character", `"char"`, "citext", "enum", "smallint", "integer", "bigint", "numeric"}

func kindOf(typeName string) typeKind {
	switch {
	case typeName == "boolean" || typeName == "bit":
		return flagKind
	case typeName == "date" || strings.HasPrefix(typeName, "timestamp"):
		return timeKind
	case slices.Contains(labelTypes, typeName):
		return labelKind
	}
	return otherKind
}

// evidenceOf rates how likely a column is to mark published rows, from its values other than NULL
// and waitingValues. The name only adjusts the rating, so a column with an unknown name is still
// found.
func evidenceOf(name string, shape outbox.Column, values []string) evidence {
	name = strings.ToLower(wordBreak.ReplaceAllString(name, "${1}_${2}"))
	kind, isContent := kindOf(shape.Type), contentName.MatchString(name)
	switch {
	case len(values) == 0:
		return noMarker
	case stateName.MatchString(name) && !isContent:
		return likelyMarker
	case isContent && slices.ContainsFunc(values, doneValue.MatchString): // Such as an event type "delivered".
		return possibleMarker
	case isContent:
		return noMarker
	case kind == flagKind, kind == timeKind && !shape.NotNull, slices.ContainsFunc(values, doneValue.MatchString):
		return likelyMarker
	case len(values) <= fewValues && kind == labelKind, !shape.NotNull:
		return possibleMarker
	}
	return noMarker
}

// DescribeRows says what becomes of the existing rows after the user's choice, which may be empty.
// It reads the whole table, and returns "" if the table has no rows for relays.
func DescribeRows(ctx context.Context, db *facts.Session, f facts.Facts, choice string) (string, error) {
	m, created := f.Mapping, "NULL::timestamptz"
	if f.HasColumn(m.CreatedAt) && f.Usable(m.CreatedAt) {
		created = quoted(m.CreatedAt)
	}
	counts, err := facts.QueryRow[rowCounts](ctx, db, f.Render("apply_count", facts.Fragments{
		"Unpublished": f.Unmarked(), "Published": facts.And(f.Layout.Columns.IsSet(m.SentAt), f.Filter()), "Created": created,
	}))
	if err != nil || counts.Unpublished+counts.Published == 0 {
		return "", err
	}
	text := "Relays will publish " + counts.unpublished() + " and then " + afterPublishing(f)
	switch {
	case counts.Unpublished == 0:
		text = "No existing row will be published"
	case choice == facts.SkipRows:
		text = "Relays will not publish " + counts.unpublished() + ": schema apply marks them in " + quoted(m.SentAt) +
			", and " + fateOfMarkedRows(f)
	}
	if counts.Published > 0 {
		text += fmt.Sprintf(". Marked in %s already: %s; %s", quoted(m.SentAt), countRows(counts.Published, ""), fateOfMarkedRows(f))
	}
	return text, nil
}

// rowCounts is the row of apply_count.sql.
type rowCounts struct {
	Unpublished, Published int64
	Oldest, Newest         string
}

func (c rowCounts) unpublished() string {
	rows := countRows(c.Unpublished, "existing ")
	if c.Oldest == "" {
		return rows + " (of unknown age)"
	}
	return fmt.Sprintf("%s (inserted from %s to %s UTC)", rows, c.Oldest, c.Newest)
}

func countRows(n int64, adjective string) string {
	if n == 1 {
		return "1 " + adjective + "row"
	}
	return fmt.Sprintf("%d %srows", n, adjective)
}

func afterPublishing(f facts.Facts) string {
	switch {
	case f.NeedsRetentionPolicy:
		return "keep or delete them, as you set in retention.policy"
	case f.Use.Retention == nil:
		return "keep them"
	case f.DeletesAtOnce():
		return "delete them"
	}
	return "delete them " + retentionTime(f)
}

// fateOfMarkedRows tells the user whether rows that are marked as published stay or are deleted.
// Relays search for such rows only if there is a retention window.
func fateOfMarkedRows(f facts.Facts) string {
	if f.Use.Retention == nil || f.DeletesAtOnce() {
		return "they stay in the table"
	}
	return "relays will DELETE them " + retentionTime(f) + " unless retention.policy is Keep"
}

func retentionTime(f facts.Facts) string {
	since := f.Mapping.SentAt
	if f.Layout.Columns.IsFlag(since) {
		since = f.Mapping.CreatedAt
	}
	return fmt.Sprintf("%s after their %s", f.Use.Retention.Window, quoted(since))
}
