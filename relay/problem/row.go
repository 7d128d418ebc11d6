package problem

import (
	"cmp"
	"slices"
)

// Code names a problem in reports, logs and metrics. A code is public, so it is never renamed or
// removed.
type Code string

// These codes name no problem, and have no row.
var (
	// OK says that a dependency is usable.
	OK Code = "OK"
	// Unchecked says that no check has finished yet.
	Unchecked Code = "Unchecked"
	// CauseUnknown says that nothing explains why a fleet does not publish.
	CauseUnknown Code = "unknown"
)

// Row describes one problem. A code such as Unreachable has one row for each dependency that can
// have it.
type Row struct {
	Code       Code
	Dependency Dependency
	// Severity is set if the schema check can find the problem. Such a row is listed in
	// docs/reference/findings.md.
	Severity Severity
	// Recovery says whether the problem ends by itself. Warnings have none.
	Recovery Recovery
	// IsAwaited makes commands wait for the problem to end, as they do in an outage, because
	// another program often fixes it within seconds. Examples are a database that is still being
	// created, and another fleet that is stopping.
	IsAwaited bool

	// Reason is the reason of the operator's condition. It is the code unless the row sets another.
	Reason string
	// Message is the message of that condition, or for some problems one clause of it. The operator
	// replaces placeholders such as {table} with names from the spec (see
	// controllers/remedies/messages.go). If Message is empty, controllers/remedies/advice.go builds
	// the text from the spec.
	Message string
	// Variants replace Message for a problem with a certain detail. The first that matches applies.
	Variants []Variant

	// Meaning and Action are Markdown for the docs. Their links are relative to docs/reference. The
	// plugin prints Action too, without its links. A warning needs no Action, because the schema check
	// prints the fix.
	Meaning, Action string
	// InRows describes the problem for tables that store claims in their rows, where that differs
	// from Meaning and Action. Only docs/guides/claims-in-rows.md shows it. A problem that only
	// such tables have leaves Meaning empty.
	InRows string
}

// Variant is the message for a problem whose details include Detail.
type Variant struct{ Detail, Message string }

// Dependency is the area that a problem concerns, such as the database or the broker. It decides
// which field of a relay's report and which status condition show the problem.
type Dependency string

const (
	// Database is the connection to PostgreSQL, and Schema the table in it.
	Database Dependency = "database"
	Schema   Dependency = "schema"
	// Ownership is the fleet's ownership of the table.
	Ownership Dependency = "table"
	Broker    Dependency = "broker"
	Registry  Dependency = "registry"
	// Replay covers the problems that only a replay can have, such as a missing audit table.
	Replay Dependency = "replay"
	// Publishing is the fleet's progress, and Notifications the channel that wakes relays. Their
	// problems do not stop claims.
	Publishing    Dependency = "publishing"
	Notifications Dependency = "notifications"
	// Collector is the receiver of trace spans. Its problems do not affect publishing.
	Collector Dependency = "collector"
)

// Severity is the effect that a finding of the schema check has on relays.
type Severity string

const (
	// Blocking means that events would be lost or missed, or their outcomes never recorded. Relays
	// claim nothing until it is fixed.
	Blocking Severity = "blocking"
	// Warning means that relays keep working.
	Warning Severity = "warning"
	// Info means that nothing is wrong. It reaches no report, condition or metric.
	Info Severity = "info"
)

// Recovery says what ends a problem, and so how the problem affects the conditions Ready and
// Stalled.
type Recovery string

const (
	// Outage ends by itself. Ready stays True once relays have started.
	Outage Recovery = "Outage"
	// Misconfigured makes Ready False at once, but Stalled only after a while: the missing object may
	// be about to be created.
	Misconfigured Recovery = "Misconfigured"
	// NeedsUser makes the resource Stalled at once.
	NeedsUser Recovery = "NeedsUser"
)

// Unknown stands in for a code that this version does not know, such as one from a newer relay.
var Unknown = Row{
	Reason: "Failed", Recovery: Outage,
	Message: "the relays report a problem that this version of the operator does not know: see their logs",
	Meaning: "A pod reports a problem that this operator version does not know.",
	Action:  "Read the pod's log, and upgrade the operator.",
}

// table holds all problems in the order of their declarations, file by file in alphabetical order.
// If a row uses a package variable, declare that variable above it. Otherwise Go initializes the
// row later, which changes the order.
var table []Row

// define registers the rows that describe a code, and returns the code. All lists of codes are
// derived from these rows, so a new code cannot be forgotten in one.
func define(code Code, rows ...Row) Code {
	for _, row := range rows {
		row.Code, row.Reason = code, cmp.Or(row.Reason, string(code))
		table = append(table, row)
	}
	return code
}

// Rows returns the descriptions of all problems.
func Rows() []Row { return slices.Clone(table) }

// isAdvice is true for the findings with which relays keep working.
func (r Row) isAdvice() bool { return r.Severity == Warning || r.Severity == Info }

// Rows returns the problems of the dependency, without warnings and infos.
func (d Dependency) Rows() []Row {
	return slices.DeleteFunc(Rows(), func(r Row) bool { return r.Dependency != d || r.isAdvice() })
}

// Has reports whether the code is a problem of this dependency. Warnings and infos do not count.
func (d Dependency) Has(code Code) bool {
	_, isKnown := code.RowIn(d)
	return isKnown
}

// Row returns the description of the code as a problem of this dependency, or Unknown.
func (d Dependency) Row(code Code) Row {
	row, _ := code.RowIn(d)
	return row
}

// RowIn looks the code up in each dependency in turn, and returns the first description that it
// finds, or Unknown. It skips warnings and infos.
func (c Code) RowIn(dependencies ...Dependency) (_ Row, isKnown bool) {
	for _, d := range dependencies {
		for _, r := range table {
			if r.Code == c && r.Dependency == d && !r.isAdvice() {
				return r, true
			}
		}
	}
	return Unknown, false
}

// Warning returns the code's description as a warning of the schema check, if it has one.
func (c Code) Warning() (_ Row, isWarning bool) {
	for _, r := range table {
		if r.Code == c && r.Severity == Warning {
			return r, true
		}
	}
	return Row{}, false
}

// MayEndByItself reports whether the problem is worth waiting for, like an outage or a service that
// is still starting.
func (c Code) MayEndByItself() bool {
	return slices.ContainsFunc(table, func(r Row) bool { return r.Code == c && (r.Recovery == Outage || r.IsAwaited) })
}

// IsMappingMismatch reports whether the problem means that the mapping may not fit the outbox
// table. A lost or unfinished mark does not count, because a mapping with a new one would publish
// the old rows again.
func (c Code) IsMappingMismatch(details []string) bool {
	mismatches := []Code{PresetMismatch, ColumnsMissing, ColumnsMistyped, ColumnsUnwritable, IDNotUnique, StatusNotAllowed, StatusUnmapped}
	hasOtherFix := func(detail string) bool {
		return slices.Contains([]string{DetailMarkLost, DetailMarkUnfinished, DetailCrashes, DetailJournal}, detail)
	}
	return slices.Contains(mismatches, c) && !slices.ContainsFunc(details, hasOtherFix)
}

// NeedsSuggestion reports whether the user should be pointed to `schema suggest`. That command
// knows only the usual names, so on a served table it would unmap a renamed topic or headers.
func (c Code) NeedsSuggestion(details []string) bool {
	return c.IsMappingMismatch(details) && !slices.Contains(details, DetailServed)
}

// HealthCodes lists the codes that a report can give as the state of a dependency. Readers treat
// any other code as Unchecked.
func HealthCodes() []Code {
	return append([]Code{OK, Unchecked}, codes(func(r Row) bool { return r.Recovery != "" })...)
}

// WarningCodes lists the warnings of the schema check, the most severe first. Readers of a report
// ignore other codes.
func WarningCodes() []Code { return codes(func(r Row) bool { return r.Severity == Warning }) }

// NotPublishingCodes lists the codes with which a relay reports that its fleet does not publish,
// the most telling first.
func NotPublishingCodes() []Code {
	return codes(func(r Row) bool { return r.Dependency == Publishing })
}

func codes(include func(Row) bool) (list []Code) {
	for _, r := range table {
		if include(r) {
			list = append(list, r.Code)
		}
	}
	return slices.Compact(list)
}
