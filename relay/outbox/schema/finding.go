package schema

import (
	"errors"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Severity is a finding's effect on relays.
type Severity string

const (
	// Blocking: events would be lost, missed or never settled. Relays claim nothing until it is fixed.
	Blocking Severity = "blocking"
	// Warning: relays keep working.
	Warning Severity = "warning"
	// Info: nothing is wrong. It reaches no report, condition or metric.
	Info Severity = "info"
)

// Finding is a problem with the table or its server.
type Finding struct {
	Code     report.Code `json:"code"`
	Severity Severity    `json:"severity"`
	// Details name the columns, under their names in the Relayfleet table.
	Details []string `json:"slots,omitempty"`
	// Message says what was found, Advice what to do about it.
	Message string `json:"message"`
	Advice  string `json:"advice"`
	// Statements fix the problem, where SQL can. The table's owner runs them.
	Statements []string `json:"statements,omitempty"`

	// additive means that Statements only add missing objects, so Apply may run them.
	additive bool
}

// Codes returns the distinct codes of one severity, as many as a relay's report takes.
func Codes(findings []Finding, severity Severity) []report.Code {
	var codes []report.Code
	seen := map[report.Code]bool{}
	for _, f := range findings {
		if f.Severity == severity && !seen[f.Code] && len(codes) < report.MaxFindings {
			codes, seen[f.Code] = append(codes, f.Code), true
		}
	}
	return codes
}

// Blocks is the first blocking finding as an *outbox.Problem; nil without one.
func Blocks(findings []Finding) error {
	for _, f := range findings {
		if f.Severity == Blocking {
			return &outbox.Problem{Code: f.Code, Details: f.Details, Err: errors.New(f.Message + "; " + f.Advice)}
		}
	}
	return nil
}

// needsUser is true for a blocking finding that Apply cannot fix.
func (f Finding) needsUser() bool { return f.Severity == Blocking && !f.additive }

func list(names []string) string { return strings.Join(names, ", ") }
