package outbox

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Column is a column's catalog entry and the role's privileges on it.
type Column struct {
	// Type is the base type, beneath all domains, as PostgreSQL's format_type names it
	// without a length; "enum" for every enum. Base is its qualified name for a cast.
	Type, Base string
	// Domain is set if the column's own type is a domain, and DomainNotNull if any of its domains
	// refuses NULL.
	Domain, DomainNotNull bool
	// Length is the maximum number of characters, or 0 for no limit.
	Length   int32
	NotNull  bool
	Readable bool
	Writable bool
	// Unpartitioned is set if the column belongs to an ordinary table, and not to a partitioned one.
	Unpartitioned bool
	// HidesVersion is set if the role may not read the system column xmin of the column's table.
	HidesVersion bool
	// Virtual is the expression of a virtual generated column.
	Virtual string
	// Default is the expression of a default, or of a stored generated column.
	Default string
}

// Columns holds a table's columns by name.
type Columns map[string]Column

// ColumnsRead is the query of ReadColumns.
func ColumnsRead(table Table) postgres.Read {
	return postgres.NewRead(templates.Render("table_columns", nil), pgx.StrictNamedArgs{"schema": table.Schema, "table": table.Name})
}

// ReadColumns reads a table's columns. A missing table gives a *Problem with TableMissing.
func ReadColumns(ctx context.Context, q postgres.Querier, table Table) (Columns, error) {
	found, err := ColumnsRead(table).From(ctx, q)
	if err != nil {
		return nil, fmt.Errorf("read the columns of the table: %w", err)
	}
	type entry struct {
		Name string
		Column
	}
	entries, err := pgx.CollectRows(found, pgx.RowToStructByName[entry])
	if err != nil {
		return nil, fmt.Errorf("read the columns of the table: %w", err)
	}
	if len(entries) == 0 {
		return nil, &problem.Problem{Code: problem.TableMissing, Err: fmt.Errorf("there is no such table")}
	}
	columns := Columns{}
	for _, e := range entries {
		if e.Name != "" {
			columns[e.Name] = e.Column
		}
	}
	return columns, nil
}

// Types returns the value for event.Event.Columns.
func (s Columns) Types(m Mapping) *event.ColumnTypes {
	typeOf := func(c Column) event.ColumnType {
		return event.ColumnType{Name: c.Type, NotNull: c.NotNull, Default: c.Default}
	}
	return &event.ColumnTypes{Key: typeOf(s[m.Key]), Payload: typeOf(s[m.Payload])}
}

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
		settings.RoleRecordName:   labels,
		settings.RoleEventType:    labels,
		settings.RoleTraceContext: slices.Concat(texts, []string{"jsonb", "json"}),
	}
	// writtenRoles need UPDATE as well as SELECT.
	writtenRoles = []string{
		"status", "generation", "claim_token", "attempts", "lease_until", "next_attempt_at", "sent_at", "failed_at", "last_error",
	}
)

// SupportedTypes returns the values of Column.Type that serve the role of a settings.MappedColumn.
func SupportedTypes(role string) []string { return slices.Clone(supportedTypes[role]) }

// Check returns the first of Problems, or nil.
func (s Columns) Check(m Mapping) *problem.Problem {
	if problems := s.Problems(m); len(problems) > 0 {
		return problems[0]
	}
	return nil
}

// Problems compares a table with the mapping. Each kind of problem names all affected columns:
// missing columns, then unsupported types, then missing grants.
func (s Columns) Problems(m Mapping) (problems []*problem.Problem) {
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
			lacksUpdate := slices.Contains(writtenRoles, role) && !c.Writable
			return exists && (!c.Readable || lacksUpdate)
		}},
	} {
		var roles, columns []string
		for _, mapped := range m.MappedColumns() {
			if c, exists := s[mapped.Column]; check.failed(mapped.Role, c, exists) {
				name := mapped.Column
				if check.code != problem.PermissionDenied { // No setting helps against a missing grant.
					name = withSetting(mapped)
				}
				roles, columns = append(roles, mapped.Role), append(columns, name)
			}
		}
		if len(roles) > 0 {
			problems = append(problems, &problem.Problem{
				Code:    check.code,
				Details: roles,
				Err:     fmt.Errorf("%s: %s", check.message, strings.Join(columns, ", ")),
			})
		}
	}
	return problems
}

// SettingOf returns the key of the settings that maps a role.
func SettingOf(role string) string {
	if key, ok := map[string]string{
		"event_id":                "columns.eventID",
		"header":                  "mapping.headers",
		"topic_part":              "topicFrom.template",
		"filter":                  "mapping.filter",
		"statuses":                "statuses",
		settings.RoleRecordName:   "schemaRegistry.recordNameFrom",
		settings.RoleEventType:    "cloudEvents.typeFrom",
		settings.RoleTraceContext: "tracing.contextColumn",
	}[role]; ok {
		return key
	}
	words := strings.Split(role, "_")
	for i, word := range words[1:] {
		words[i+1] = strings.ToUpper(word[:1]) + word[1:]
	}
	return "columns." + strings.Join(words, "")
}

// withSetting returns a column's name with the full key of the setting that maps it. The name may
// come from a preset, so the user may never have written it.
func withSetting(mapped settings.MappedColumn) string {
	key := SettingOf(mapped.Role)
	if strings.HasPrefix(key, "columns.") {
		key = "mapping." + key
	}
	return mapped.Column + " (" + key + ")"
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

// The SQL of this file depends on a column's type. A condition or a time begins with the column's
// name, so that a statement can put its table's alias in front.

func quoted(name string) string { return pgx.Identifier{name}.Sanitize() }

// Comparable returns the SQL for comparing a column. A domain over an enum has no operators and
// needs a cast.
func (s Columns) Comparable(name string) string {
	if column := s[name]; column.Domain && column.Type == "enum" {
		return quoted(name) + "::" + column.Base
	}
	return quoted(name)
}

// IsFlag says whether a column marks rows by a boolean instead of a time.
func (s Columns) IsFlag(name string) bool { return s[name].Type == typeBoolean }

// IsSet is the condition that a time or a flag marks the row.
func (s Columns) IsSet(name string) string {
	if s.IsFlag(name) {
		return quoted(name) + " IS TRUE"
	}
	return quoted(name) + " IS NOT NULL"
}

// IsUnset is the opposite of IsSet.
func (s Columns) IsUnset(name string) string {
	if s.IsFlag(name) {
		return quoted(name) + " IS NOT TRUE"
	}
	return quoted(name) + " IS NULL"
}

// Stamp is the value that sets a time or a flag, in a session of any time zone.
func (s Columns) Stamp(name string) string {
	switch s[name].Type {
	case typeBoolean:
		return "true"
	case typeZonelessTime:
		return "statement_timestamp() AT TIME ZONE 'UTC'"
	}
	return "statement_timestamp()"
}

// Blank is the value that undoes Stamp.
func (s Columns) Blank(name string) string {
	if s.IsFlag(name) {
		return "false"
	}
	return "NULL"
}

// Time returns the SQL that reads a column as timestamptz. Unlike a cast, this expression is
// allowed in an index. Statements that only compare or write a column without a time zone do not
// need it, because a relay's sessions are in UTC.
func (s Columns) Time(name string) string {
	if s[name].Type == typeZonelessTime {
		return quoted(name) + " AT TIME ZONE 'UTC'"
	}
	return quoted(name)
}

// KeyText converts the expression of a key column to text. A bytea key is encoded and not cast,
// because the cast depends on the session's bytea_output: an application's INSERT could then put
// another hash into the index than the one that relays search for.
func (s Columns) KeyText(name, expression string) string {
	if s[name].Type == typeBytes {
		return "encode(" + expression + ", 'escape')"
	}
	return expression + "::text"
}

// InFilter is the condition of the mapping's filter, or "" without one.
func (s Columns) InFilter(m Mapping) string {
	if m.Filter.Column == "" {
		return ""
	}
	return s.Comparable(m.Filter.Column) + IsAnyOf(m.Filter.Values)
}

// IsAnyOf completes a comparison with values. The array is untyped, so PostgreSQL reads it in the
// column's type.
func IsAnyOf(values []string) string { return " = ANY (" + postgres.Literal(ArrayText(values)) + ")" }

// ArrayText returns the text of an array.
func ArrayText(values []string) string {
	elements := make([]string, len(values))
	for i, v := range values {
		elements[i] = `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(v) + `"`
	}
	return "{" + strings.Join(elements, ",") + "}"
}
