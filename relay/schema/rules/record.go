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

// recordCandidates finds the parts of the record whose mapped column is missing, although the
// application may store them under another name. It returns those existing columns by role. Apply
// must not add an empty column in their place.
func recordCandidates(f facts.Facts) map[string][]string {
	candidates := map[string][]string{}
	for _, role := range f.MissingRecordParts() {
		var names []string
		if suggested := f.SuggestedColumns[role]; suggested != "" {
			names = append(names, suggested)
		}
		if role == "key" {
			names = append(names, possibleKeys(f)...)
		}
		if len(names) > 0 {
			candidates[role] = ddl.Distinct(names)
		}
	}
	return candidates
}

// possibleKeys returns the unmapped columns whose type a key could have.
func possibleKeys(f facts.Facts) (names []string) {
	for _, c := range f.UnmappedColumns() {
		if facts.MayBeKey(f.Layout.Columns[c.Name].Type) {
			names = append(names, c.Name)
		}
	}
	return names
}

func adviseCandidates(m outbox.Mapping, mapped settings.MappedColumn, candidates []string) string {
	alternative := `to ""`
	if !isOptional(m, mapped.Role) {
		alternative = "add " + quoted(mapped.Column) + " yourself"
	}
	return fmt.Sprintf("schema apply does not add %s, because the application may keep that value in %s: "+
		"set mapping.%s to the right column, or %s",
		quoted(mapped.Column), quotedList(candidates), outbox.SettingOf(mapped.Role), alternative)
}

// candidateDetails lists the roles that the user must map and their candidates, so that the status
// can name both when a provisioning Job refuses the table.
func candidateDetails(f facts.Facts, candidates map[string][]string) []string {
	var roles, columns []string
	for _, role := range f.MissingRecordParts() {
		for _, name := range candidates[role] {
			roles, columns = append(roles, role), append(columns, problem.DetailCandidatePrefix+name)
		}
	}
	return slices.Concat([]string{problem.DetailRecordUnmapped}, slices.Compact(roles), columns)
}

// UnpublishedColumns lists the application's columns that reach no record.
func UnpublishedColumns(f facts.Facts) (names []string) {
	for _, c := range f.Columns {
		isOwn := strings.HasPrefix(c.Name, "relay_") || c.Name == settings.Preset(f.Use.Preset).Mapping().Priority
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
