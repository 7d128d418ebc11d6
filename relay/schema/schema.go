// Package schema checks an outbox table, and prints and applies the DDL and grants that it needs.
// Only Apply changes the table.
//
// The work is done by three packages below it, which other packages need not import:
//
//   - facts reads the catalog, and tries the statements of relays in a transaction that is rolled
//     back.
//   - rules has the functions that turn facts into findings.
//   - ddl writes the statements that create and repair a table, and runs them.
//
// check.go chooses the rules and their order, and apply.go turns their findings into a plan.
package schema

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/destination"
	"github.com/relayfleet/relayfleet/relay/outbox/ownership"
	"github.com/relayfleet/relayfleet/relay/outbox/ratelimit"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/outbox/wakeup"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
	"github.com/relayfleet/relayfleet/relay/schema/rules"
)

type (
	// Use lists the features that the table must support.
	Use = facts.Use
	// Server holds the settings in effect for the relay's statements.
	Server = facts.Server
	// Finding is a problem with the table or its server.
	Finding = rules.Finding
	// Severity is a finding's effect on relays.
	Severity = rules.Severity
	// Changes are the options of Apply and Print.
	Changes = ddl.Changes
)

// The severities of findings.
const (
	Blocking = rules.Blocking
	Warning  = rules.Warning
	Info     = rules.Info
)

// The values of Changes.ExistingRows.
const (
	PublishRows = facts.PublishRows
	SkipRows    = facts.SkipRows
)

// Report is the result of a schema check.
type Report struct {
	Server   Server    `json:"server"`
	Findings []Finding `json:"findings"`
	// UnpublishedColumns are the application's columns that reach no record. They are no finding,
	// because most tables leave some out on purpose.
	UnpublishedColumns []string `json:"unpublishedColumns,omitempty"`

	// knowsPublishedRows says that relays have adopted the table, and that it still has their mark.
	knowsPublishedRows bool
}

// NeedsChoiceOfRows says whether Apply would add columns to a table whose rows, if it has any,
// another program may have published.
func (r Report) NeedsChoiceOfRows() bool {
	addsColumns := slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Code == problem.ColumnsMissing && f.IsAdditive() })
	return addsColumns && !r.knowsPublishedRows && r.ChangedMark() == nil
}

// RetentionQuestion is the text with which findings ask for retention.policy.
const RetentionQuestion = rules.RetentionQuestion

// AsksForRetention says whether Apply changes nothing until retention.policy is set.
func (r Report) AsksForRetention() bool {
	return slices.ContainsFunc(r.Findings, Finding.AsksForRetention)
}

// ChangedMark returns the finding that the settings have another mark of published rows than the
// table, or nil.
func (r Report) ChangedMark() *Finding {
	if i := slices.IndexFunc(r.Findings, func(f Finding) bool { return f.Code == problem.MarkChanged }); i >= 0 {
		return &r.Findings[i]
	}
	return nil
}

// NoteUnpublishedColumns calls note with a sentence about UnpublishedColumns, if there are any.
func (r Report) NoteUnpublishedColumns(note func(sentence string)) {
	var names []string
	for _, name := range r.UnpublishedColumns {
		names = append(names, sqlstore.Quoted(name))
	}
	if len(names) > 0 && note != nil {
		note("these columns reach no record: " + strings.Join(names, ", ") +
			"; if consumers need one, name it in mapping.columns or mapping.headers")
	}
}

// NoteIndexes calls note with each finding about an index that relays need and lack. It reports
// whether there is one.
func (r Report) NoteIndexes(note func(sentence string)) (found bool) {
	for _, f := range r.Findings {
		if f.Code.IsAboutNeededIndex() {
			found = true
			note(fmt.Sprintf("warning %s: %s; relayfleet schema check prints the fix", f.Code, f.Message))
		}
	}
	return found
}

// Refusal returns the first blocking finding that Apply cannot fix, as an *problem.Problem; nil
// without one.
func (r Report) Refusal() error {
	if i := slices.IndexFunc(r.Findings, Finding.NeedsUser); i >= 0 {
		return Blocks(r.Findings[i:])
	}
	return nil
}

// Blocks is the first blocking finding as an *problem.Problem; nil without one.
func Blocks(findings []Finding) error {
	for _, f := range findings {
		if f.Severity == Blocking {
			return &problem.Problem{Code: f.Code, Details: f.Details, Err: errors.New(f.Message + "; " + f.Advice)}
		}
	}
	return nil
}

// Codes returns the distinct codes of the findings with that severity, at most report.MaxFindings.
func Codes(findings []Finding, severity Severity) []problem.Code {
	var codes []problem.Code
	for _, f := range findings {
		if f.Severity == severity && !slices.Contains(codes, f.Code) && len(codes) < report.MaxFindings {
			codes = append(codes, f.Code)
		}
	}
	return codes
}

// PrintOutbox returns what Apply creates for the mapping in an empty database. It fails if Apply
// would not create the table.
func PrintOutbox(table outbox.Table, m outbox.Mapping, use Use, changes Changes) (string, error) {
	o := facts.Outbox{Table: table, Mapping: m, Use: use}
	if len(o.ChangedRoles()) > 0 {
		return "", errors.New(rules.WhyNotCreated(o))
	}
	return changes.PrintOutbox(o)
}

// Grants returns the GRANT statements for a relay's role with the checker's settings. It assumes
// that the relayfleet_* tables are in the outbox's schema.
func (c *Checker) Grants(role string, sequence sqlstore.Sequence) string {
	return ddl.Grants(c.outbox, role, sqlstore.Layout{Sequence: sequence})
}

// Statements returns the statements of checks and of Apply for a table, with <placeholders> for the
// parts known only when they are sent. The check also runs or explains statements that package
// outbox and the stores list.
func Statements(store rows.Config, layout sqlstore.Layout) []postgres.Statement {
	f := facts.Facts{Outbox: facts.Outbox{Table: store.Table, Mapping: store.Mapping}, Definition: facts.Definition{Layout: layout}}
	all := slices.Concat(facts.Statements(f), ddl.Statements(f))
	slices.SortFunc(all, func(a, b postgres.Statement) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// AllStatements returns every statement that relays and replays send for the table. It reads only
// the catalog.
func (c *Checker) AllStatements(ctx context.Context, batchSize int, channel string) ([]sqlstore.Statement, error) {
	var layout sqlstore.Layout
	_, err := c.run(ctx, facts.Caller{}, func(ctx context.Context, r *run) {
		layout, r.err = facts.StoreLayout(ctx, r.db, c.outbox)
	})
	if err != nil {
		return nil, fmt.Errorf("read table %s: %w", c.outbox.Table.SQL(), err)
	}
	all := c.outbox.StoreSQL().Statements(layout, batchSize)
	for _, s := range slices.Concat(
		c.db.Statements(channel), outbox.Statements(), ownership.Statements(), destination.Statements(),
		wakeup.Statements(), ratelimit.Statements(),
		Statements(c.outbox.Store(), layout),
	) {
		all = append(all, sqlstore.Statement{Statement: s})
	}
	return all, nil
}
