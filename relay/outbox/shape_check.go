package outbox

import (
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// The types that statements treat specially, as Column.Type names them.
const (
	typeBoolean      = "boolean"
	typeBytes        = "bytea"
	typeZonelessTime = "timestamp without time zone"
)

var (
	texts      = []string{"text", "character varying"}
	numbers    = []string{"bigint", "integer", "smallint"}
	keys       = []string{"bigint", "integer", "uuid", "text", "character varying", "character"}
	timestamps = []string{"timestamp with time zone", typeZonelessTime}
	labels     = slices.Concat(keys, []string{"smallint", typeBoolean, "enum"})
	printable  = slices.Concat(labels, timestamps, []string{"numeric", "date"})
	// supportedTypes lists the types that each mapped column may have.
	supportedTypes = map[string][]string{
		"id": keys, "event_id": keys, "sequence": numbers, "key": slices.Concat(keys, []string{"smallint", typeBytes}),
		"topic":   slices.Concat(texts, []string{"character", "enum"}),
		"payload": {typeBytes, "text", "character varying", "json", "jsonb"}, "headers": slices.Concat([]string{"jsonb", "json"}, texts),
		"content_type": texts, "priority": numbers,
		"status":     slices.Concat(texts, numbers, []string{"character", typeBoolean, "enum"}),
		"generation": {"bigint"}, "claim_token": {"uuid", "text", "character varying"}, "attempts": numbers,
		"lease_until": timestamps, "next_attempt_at": timestamps, "created_at": timestamps, "failed_at": timestamps,
		"sent_at": slices.Concat(timestamps, []string{typeBoolean}), "last_error": texts,
		// These types can be sorted and named in a cast.
		"partition_key": slices.Concat(keys, timestamps, []string{"smallint", "numeric", typeBoolean, "date"}),
		"header":        printable, "topic_part": printable, "filter": labels,
		settings.RoleRecordName: labels, settings.RoleEventType: labels, settings.RoleTraceContext: slices.Concat(texts, []string{"jsonb", "json"}),
	}
	// writtenRoles need UPDATE as well as SELECT.
	writtenRoles = []string{
		"status", "generation", "claim_token", "attempts", "lease_until", "next_attempt_at", "sent_at", "failed_at", "last_error",
	}
)

// SupportedTypes returns the values of Column.Type that serve the role of a settings.MappedColumn.
func SupportedTypes(role string) []string { return slices.Clone(supportedTypes[role]) }

// Check returns the first of Problems, or nil.
func (s Shape) Check(m Mapping) *problem.Problem {
	if problems := s.Problems(m); len(problems) > 0 {
		return problems[0]
	}
	return nil
}

// Problems compares a table with the mapping. Each kind of problem names all affected columns: missing columns, then
// unsupported types, then missing grants.
func (s Shape) Problems(m Mapping) (problems []*problem.Problem) {
	for _, check := range []struct {
		code    problem.Code
		message string
		failed  func(role string, c Column, exists bool) bool
	}{
		{problem.ColumnsMissing, "columns are missing", func(_ string, _ Column, exists bool) bool { return !exists }},
		{problem.ColumnsMistyped, "columns have an unsupported type", func(role string, c Column, exists bool) bool {
			return exists && !slices.Contains(supportedTypes[role], c.Type)
		}},
		{problem.PermissionDenied, "the role lacks SELECT or UPDATE on columns", func(role string, c Column, exists bool) bool {
			return exists && (!c.Readable || slices.Contains(writtenRoles, role) && !c.Writable)
		}},
	} {
		var roles, columns []string
		for _, mapped := range m.MappedColumns() {
			if c, exists := s[mapped.Column]; check.failed(mapped.Role, c, exists) {
				roles, columns = append(roles, mapped.Role), append(columns, mapped.Column)
			}
		}
		if len(roles) > 0 {
			problems = append(problems, &problem.Problem{Code: check.code, Details: roles, Err: fmt.Errorf("%s: %s", check.message, strings.Join(columns, ", "))})
		}
	}
	return problems
}

// WrittenColumns are the columns that a relay's role needs UPDATE on.
func WrittenColumns(m Mapping) []string {
	var columns []string
	for _, s := range m.MappedColumns() {
		if slices.Contains(writtenRoles, s.Role) {
			columns = append(columns, s.Column)
		}
	}
	return columns
}
