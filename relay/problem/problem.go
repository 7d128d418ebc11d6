// Package problem has the table of all problems that a relay can report, and the error that carries
// one of them.
//
// A problem is one Row. The rows are in dependencies.go (a dependency cannot be used), warnings.go
// (the schema check warns) and publishing.go (events wait). The lists of codes, the operator's
// reasons and messages, the labels of relayfleet_table_findings and the tables of
// docs/reference/findings.md and docs/reference/conditions.md derive from them.
//
// failures.go has the errors that relays store in FAILED rows, and the causes that they stand for.
//
// To add a problem, write its row, and return its code from the check that finds it. Then update
// the docs:
//
//	go test ./relay/problem ./controllers/conditions -rewrite
package problem

import (
	"fmt"
	"slices"
)

// Problem is an error of a dependency, with the code and details that the status report shows. Its
// text holds no secret.
type Problem struct {
	Code Code
	// Details name the affected credential files, columns or sessions. A column appears under its
	// standard name, that of the Relayfleet preset, whatever the user's table calls it.
	Details []string
	// Err is the cause. It is set in every Problem that is returned as an error.
	Err error

	// Overload is set if the database ran out of time or resources.
	Overload bool
	// Splittable is set if the statement may succeed with fewer rows.
	Splittable bool
	// Outage is set if the broker blames a partition's replicas or leader. The failure then counts
	// as an outage, and not as the fault of an event, even if the broker passes its health check.
	Outage bool

	showsCode bool
}

func (p *Problem) Error() string {
	if p.showsCode {
		return fmt.Sprintf("%s: %v", p.Code, p.Err)
	}
	return p.Err.Error()
}

func (p *Problem) Unwrap() error { return p.Err }

// Same reports whether both problems look the same in a report.
func (p *Problem) Same(other Problem) bool {
	return p.Code == other.Code && slices.Equal(p.Details, other.Details)
}

// WithCode returns a problem whose error text starts with its code. Errors of the broker, the
// registry and the collector are logged in this form.
func WithCode(code Code, err error, details ...string) *Problem {
	return &Problem{Code: code, Details: details, Err: err, showsCode: true}
}
