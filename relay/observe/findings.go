package observe

import (
	"log/slog"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
)

// NoticeOfFindings returns the notice of a full schema check. It leaves out the findings' texts,
// which only the log shows.
func NoticeOfFindings(findings []schema.Finding) pipeline.SchemaChecked {
	n := pipeline.SchemaChecked{Warnings: schema.Codes(findings, schema.Warning)}
	for _, f := range findings {
		n.Findings = append(n.Findings, problem.Problem{Code: f.Code, Details: f.Details})
		if f.Index != "" {
			n.MissingIndexes = append(n.MissingIndexes, f.Index)
		}
	}
	return n
}

// FindingsLog logs the findings of consecutive schema checks. It is not safe for concurrent use.
type FindingsLog struct {
	previous []schema.Finding
}

// LogNew logs a finding only if the previous schema check did not have it.
func (l *FindingsLog) LogNew(log *slog.Logger, findings []schema.Finding) {
	for _, f := range findings {
		if !slices.ContainsFunc(l.previous, func(p schema.Finding) bool { return p.Message == f.Message }) {
			write, message := log.Warn, "schema check found a problem"
			if f.Severity == schema.Info {
				write, message = log.Info, "schema check has a suggestion"
			}
			write(message, "code", f.Code, "finding", f.Message, "advice", f.Advice, "statements", strings.Join(f.Statements, " "))
		}
	}
	l.previous = findings
}
