package rules

import (
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// The rules in this file compare the application's columns with what reaches a Kafka record.
// Published rows are deleted by default, so whatever the record leaves out is lost.

// inputCandidates finds the mapped columns that are missing, although the application may fill them
// under another name. It returns those existing columns by role. Apply must not add an empty column
// in their place.
func inputCandidates(f facts.Facts) map[string][]string {
	candidates := map[string][]string{}
	for _, role := range f.MissingInputs() {
		var names []string
		if suggested := f.SuggestedColumns[role]; suggested != "" {
			names = append(names, suggested)
		}
		if role == "key" || f.WasComplete() { // A key or a renamed column can have any name.
			for _, c := range f.Columns {
				if fitsRole(f, c, role) && mayHaveRole(f, c.Name, role) {
					names = append(names, c.Name)
				}
			}
		}
		if len(names) > 0 {
			candidates[role] = ddl.Distinct(names)
		}
	}
	for _, mapped := range f.Mapping.MappedColumns() {
		if tied := tiedToStatus(f, mapped); len(tied) > 0 {
			candidates[mapped.Role] = tied
		}
	}
	return candidates
}

// tiedToStatus returns the candidates for a missing lease or failedAt: the unmapped times that a
// CHECK ties to the status inProgress or failed. Such a CHECK follows a renamed column, and would
// refuse the relays' writes to a new one.
func tiedToStatus(f facts.Facts, mapped settings.MappedColumn) (names []string) {
	status := map[string]string{"lease_until": f.Mapping.InProgress, "failed_at": f.Mapping.Failed}[mapped.Role]
	if status == "" || !f.IsPlanned(mapped.Column) || !f.HasRelayIndexes() {
		return nil
	}
	for _, c := range f.UnmappedColumns() {
		ties := func(k facts.Constraint) bool {
			return slices.Contains(k.Columns, c.Name) && slices.Contains(k.Columns, f.Mapping.Status) &&
				strings.Contains(k.Expression, status)
		}
		if fitsRole(f, c, mapped.Role) && slices.ContainsFunc(f.Constraints, ties) {
			names = append(names, c.Name)
		}
	}
	return names
}

// fitsRole says whether the column's type suits the role.
func fitsRole(f facts.Facts, c facts.Column, role string) bool {
	switch columnType := f.Layout.Columns[c.Name].Type; role {
	case "sequence":
		return c.HasSequence
	case "key":
		return facts.MayBeKey(columnType)
	default:
		return slices.Contains(outbox.SupportedTypes(role), columnType)
	}
}

// The column of one of repeatedRoles often has one of sharedRoles too, as when a header repeats the
// key.
var (
	repeatedRoles = []string{"key", "topic", "created_at"}
	sharedRoles   = []string{"header", "filter", "partition_key", "topic_part"}
)

// mayHaveRole says whether the existing column may be the one that the mapping means for the role.
func mayHaveRole(f facts.Facts, name, role string) bool {
	switch {
	case !f.HasColumn(name):
		return false
	case role == "key" && f.IsIndexedKey(name):
		return true
	case f.IsStrippedByORM() && !isInModel(f.Mapping, role):
		return false
	case f.WasComplete() && name == settings.Preset(f.Use.Preset).Mapping().Priority: // It is mapped only while priorities are enabled.
		return role == "priority"
	}
	mayBeTypo := f.WasComplete() && !f.MayHaveDroppedAllMissing() && slices.Contains(repeatedRoles, role)
	return f.Usable(name) && !slices.ContainsFunc(f.Mapping.MappedColumns(), func(mapped settings.MappedColumn) bool {
		mayShare := mayBeTypo && slices.Contains(sharedRoles, mapped.Role)
		return mapped.Column == name && !mayShare
	})
}

// isInModel says whether an ORM's model is likely to have the role's column. Many models lack the
// columns that Apply adds by itself, such as an empty topic and headers under those names.
func isInModel(m outbox.Mapping, role string) bool {
	switch role {
	case "topic":
		return m.Topic != "topic"
	case "headers":
		return m.Headers != "headers"
	}
	return role == "key" || role == "content_type"
}

func adviseCandidates(f facts.Facts, mapped settings.MappedColumn, candidates []string) string {
	omit := ""
	if isOptional(f.Mapping, mapped.Role) {
		omit = ` or to "",`
	}
	return fmt.Sprintf("schema apply does not add %[1]s, because the application may keep that value in %[2]s: "+
		"set mapping.%[3]s to the right column,%[4]s or add %[1]s yourself if no column holds it",
		quoted(mapped.Column), quotedList(candidates), outbox.SettingOf(mapped.Role), omit)
}

// candidateDetails lists the roles that the user must map and their candidates, so that the status
// can name both. It names only the first candidates, because a report is limited in size.
func candidateDetails(f facts.Facts, candidates map[string][]string) []string {
	const maxNamed = 12
	var roles, columns []string
	for _, mapped := range f.Mapping.MappedColumns() {
		for _, name := range candidates[mapped.Role] {
			roles, columns = append(roles, mapped.Role), append(columns, problem.DetailCandidatePrefix+name)
		}
	}
	columns = ddl.Distinct(columns)
	return slices.Concat([]string{problem.DetailRecordUnmapped}, slices.Compact(roles), columns[:min(len(columns), maxNamed)])
}

// UnpublishedColumns lists the application's columns that reach no record.
func UnpublishedColumns(f facts.Facts) (names []string) {
	for _, c := range f.Columns {
		isOwn := strings.HasPrefix(c.Name, facts.OwnPrefix) || c.Name == settings.Preset(f.Use.Preset).Mapping().Priority
		isUsed := slices.ContainsFunc(f.Mapping.MappedColumns(), func(mapped settings.MappedColumn) bool {
			onlySelectsRows := mapped.Role == "filter" || mapped.Role == "partition_key"
			return !onlySelectsRows && (mapped.Column == c.Name || isGeneratedFrom(f, mapped.Column, c.Name))
		})
		if !isOwn && !isUsed {
			names = append(names, c.Name)
		}
	}
	return names
}
