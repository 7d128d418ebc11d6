// Package rules judges an outbox table. A rule is a function from facts to findings: a Rule if the
// facts suffice, and a Query if it must also search rows or evaluate an expression. Rules share no
// state and change nothing. A rule that depends on more than the facts takes that as an argument
// and returns the Rule or the Query.
//
// Package schema chooses the rules and their order. Each rule skips what it cannot know, such as
// the values of a column that the role may not read, because another rule reports that cause.
// docs/contributing/architecture.md says how to add a rule.
package rules

import (
	"context"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// Rule returns its findings, or nil if the table passes.
type Rule func(f facts.Facts) []Finding

// Query is a rule that asks the database further questions.
type Query func(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error)

// Severity is a finding's effect on relays. It must be one that package problem lists for the
// finding's code.
type Severity = problem.Severity

// The severities of findings.
const (
	Blocking = problem.Blocking
	Warning  = problem.Warning
	Info     = problem.Info
)

// Finding is a problem with the table or its server.
type Finding struct {
	Code     problem.Code `json:"code"`
	Severity Severity     `json:"severity"`
	// Details say what the finding is about, usually columns by their role in the mapping, such as
	// "lease_until".
	Details []string `json:"slots,omitempty"`
	// Message says what was found, Advice what to do about it.
	Message string `json:"message"`
	Advice  string `json:"advice"`
	// Statements fix the problem, where SQL can. The table's owner runs them.
	Statements []string `json:"statements,omitempty"`
	// Index is the default name of the index that relays need, if the finding is about one.
	Index string `json:"-"`

	// additive says that Statements only add missing objects, so schema apply may run them.
	additive bool
	// newSequence names a sequence that Statements create, and that relays will read.
	newSequence string
	// pausesPurge says that rows which look published may never have been sent.
	pausesPurge bool
}

// IsAdditive says whether the statements only add missing objects, so that schema apply may run
// them.
func (f Finding) IsAdditive() bool { return f.additive }

// NeedsUser is true for a blocking finding that schema apply cannot fix, or only after an answer.
func (f Finding) NeedsUser() bool {
	return f.Severity == Blocking && (!f.additive || f.AsksForRetention())
}

// AsksForRetention says whether the user must set retention.policy before the table is changed.
func (f Finding) AsksForRetention() bool { return slices.Contains(f.Details, problem.DetailRetention) }

// ForbidsPurge says whether retention must delete nothing while the finding lasts.
func (f Finding) ForbidsPurge() bool { return f.pausesPurge || f.Severity == Blocking }

// NewSequence names a sequence that the statements create and that the relays' role must be
// granted, or is empty.
func (f Finding) NewSequence() string { return f.newSequence }

var quoted, literal = sqlstore.Quoted, postgres.Literal

func list(names []string) string { return strings.Join(names, ", ") }

func quotedList(names []string) string {
	var all []string
	for _, name := range names {
		all = append(all, quoted(name))
	}
	return list(all)
}
