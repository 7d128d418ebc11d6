package schema

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// checkColumns adds the remedy to each mismatch between table and mapping.
func (r *checkRun) checkColumns(ctx context.Context) (err error) {
	for _, problem := range r.problems {
		f := Finding{Code: problem.Code, Severity: Blocking, Details: problem.Details, Message: problem.Error()}
		switch problem.Code {
		case report.ColumnsMissing:
			err = r.adviseMissing(ctx, &f)
		case report.ColumnsMistyped:
			r.adviseMistyped(&f)
		case report.PermissionDenied:
			r.adviseTableGrants(&f)
		}
		if err != nil {
			return err
		}
		r.addFinding(f)
	}
	return nil
}

func (r *checkRun) adviseMissing(ctx context.Context, f *Finding) error {
	var added, required, optional, advice []string
	for _, mapped := range r.mapping.MappedColumns() {
		if r.hasColumn(mapped.Column) {
			continue
		}
		if !r.isPlanned(mapped.Column) {
			required = append(required, fmt.Sprintf("%s (%s: %s)", quoted(mapped.Column), settingOf(mapped.Role), list(outbox.SupportedTypes(mapped.Role))))
		} else if !slices.Contains(added, mapped.Column) {
			added = append(added, mapped.Column)
		}
		if r.isOptional(mapped.Role) {
			optional = append(optional, settingOf(mapped.Role)+`: ""`)
		}
		if similar := r.similarColumn(mapped.Column); similar != "" {
			advice = append(advice, fmt.Sprintf("the table has %s: set %s to it if it is meant", quoted(similar), settingOf(mapped.Role)))
		}
	}
	if len(required) > 0 {
		advice = append(advice, "the application must fill "+list(required)+" before a relay runs: map each to a column that it fills, or add it")
	}
	if len(added) > 0 {
		advice = append(advice, "schema apply adds "+list(added)+" unless you map them to others")
	}
	if len(optional) > 0 {
		advice = append(advice, "to do without a column, set "+list(optional))
	}
	f.Advice, f.Statements, f.additive = strings.Join(advice, "; "), r.addColumnStatements(added...), len(required) == 0
	if r.isPlanned(r.mapping.Sequence) {
		return r.addNumber(ctx, f)
	}
	return nil
}

// addColumnStatements adds those of the columns that are planned, except the one that addNumber adds.
func (r *checkRun) addColumnStatements(names ...string) (statements []string) {
	for _, name := range names {
		if c, ok := r.planned[name]; ok && name != r.mapping.Sequence {
			statements = append(statements, fmt.Sprintf("ALTER TABLE %s ADD COLUMN IF NOT EXISTS %s %s;", r.relation.Root, quoted(name), c.definition()))
		}
	}
	return statements
}

// similarColumn finds an unmapped column in another spelling, as "createdAt" for created_at.
func (r *checkRun) similarColumn(name string) string {
	plain := func(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }
	for _, c := range r.unmappedColumns() {
		if plain(c.Name) == plain(name) {
			return c.Name
		}
	}
	return ""
}

func (r *checkRun) adviseMistyped(f *Finding) {
	var found, advice []string
	for _, mapped := range r.mapping.MappedColumns() {
		types := outbox.SupportedTypes(mapped.Role)
		if !r.hasColumn(mapped.Column) || slices.Contains(types, r.layout.Shape[mapped.Column].Type) {
			continue
		}
		found = append(found, fmt.Sprintf("%s is %s, and %s takes %s", quoted(mapped.Column), r.column(mapped.Column).Type, settingOf(mapped.Role), list(types)))
		advice = append(advice, r.mistypedAdvice(mapped))
	}
	f.Message = "columns have an unsupported type: " + strings.Join(found, "; ")
	f.Advice = strings.Join(advice, "; ")
}

// mistypedAdvice names no ALTER TYPE first: the application's INSERT may depend on the type.
func (r *checkRun) mistypedAdvice(mapped settings.MappedColumn) string {
	advice := "map " + settingOf(mapped.Role) + " to a generated column that converts the value"
	_, isAddable := addableColumns[mapped.Role]
	isContent := slices.Contains([]string{"topic", "key", "headers", "content_type", "priority"}, mapped.Role)
	switch {
	case isAddable && !isContent:
		advice = "map " + settingOf(mapped.Role) + " to a new name, which schema apply adds"
	case mapped.Role == "status", mapped.Role == "id", mapped.Role == "partition_key":
		advice = "map " + settingOf(mapped.Role) + " to another column"
	}
	if r.isOptional(mapped.Role) {
		advice += `, or to ""`
	}
	return advice + ", or change the type of " + quoted(mapped.Column)
}

// isOptional says whether a mapping may leave the role out.
func (r *checkRun) isOptional(role string) bool {
	return slices.Contains([]string{"topic", "key", "headers", "content_type", "partition_key"}, role) || slices.Contains(r.mode.optionalRoles(), role)
}

// settingOf returns the key of the settings that maps a role.
func settingOf(role string) string {
	if key, ok := map[string]string{
		"event_id": "columns.eventID", "header": "mapping.headers", "topic_part": "topicFrom.template", "filter": "mapping.filter",
		settings.RoleRecordName: "schemaRegistry.recordNameFrom", settings.RoleEventType: "cloudEvents.typeFrom", settings.RoleTraceContext: "tracing.contextColumn",
	}[role]; ok {
		return key
	}
	words := strings.Split(role, "_")
	for i, word := range words[1:] {
		words[i+1] = strings.ToUpper(word[:1]) + word[1:]
	}
	return "columns." + strings.Join(words, "")
}

// checkFilter finds a value that would make every statement fail, such as an unknown label of an enum.
func (r *checkRun) checkFilter(ctx context.Context) error {
	filter := r.mapping.Filter
	if filter.Column == "" || !r.usable(filter.Column) {
		return nil
	}
	var refused []string
	for _, value := range filter.Values {
		_, err := queryBool(ctx, r, r.render("check_status_type", fragments{"Value": literal(value), "Type": r.layout.Shape[filter.Column].Base}))
		if isRefusedValue(err) {
			refused = append(refused, literal(value))
		} else if err != nil {
			return err
		}
	}
	if r.hasBadFilter = len(refused) > 0; r.hasBadFilter {
		r.addFinding(Finding{
			Code: report.ColumnsMistyped, Severity: Blocking, Details: []string{"filter"}, Advice: "correct mapping.filter.values",
			Message: fmt.Sprintf("%s is %s, which cannot hold %s of the filter", quoted(filter.Column), r.column(filter.Column).Type, list(refused)),
		})
	}
	return nil
}

// isRefusedValue excludes a missing privilege, whose error names the type's schema.
func isRefusedValue(err error) bool {
	return isExpressionError(err) && outbox.Classify(err).Code != report.PermissionDenied
}
