package settings

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

// The limits of Mapping.Headers and Mapping.Filter, as in the resource.
const (
	maxHeaders      = 20
	maxHeaderValue  = 1024
	maxFilterValues = 50
	maxFilterValue  = 512
)

func (p *problems) mapping(m Mapping, table TableMapping) {
	oneOf(p, "mapping.preset", m.Preset, PresetRelayfleet, PresetLab, PresetStatusCodes, PresetToken, PresetDebezium, PresetQueue)
	p.overrides("mapping.columns", table.columns(m.Columns))
	p.overrides("mapping.statuses", table.statuses(m.Statuses))
	p.headers(m.Headers)
	p.filter(m.Filter)
	p.tableMapping(table)
}

func (p *problems) headers(headers []HeaderColumn) {
	p.check(len(headers) <= maxHeaders, "mapping.headers", "must have at most %d entries", maxHeaders)
	seen := map[string]bool{}
	for i, h := range headers {
		path := fmt.Sprintf("mapping.headers[%d]", i)
		p.check((h.Column == "") != (h.Value == ""), path, "write exactly one of column and value")
		p.name(path+".column", h.Column)
		p.check(utf8.RuneCountInString(h.Value) <= maxHeaderValue, path+".value", "must be at most %d characters long", maxHeaderValue)
		p.check(h.Name != "" && utf8.RuneCountInString(h.Name) <= 249, path+".name", "must be 1 to 249 characters long")
		p.check(!seen[h.Name], path+".name", "%q is there twice", h.Name)
		seen[h.Name] = true
	}
}

func (p *problems) filter(f Filter) {
	if f.Column == "" && f.Values == nil {
		return
	}
	p.identifier("mapping.filter.column", f.Column)
	p.check(len(f.Values) > 0 && len(f.Values) <= maxFilterValues, "mapping.filter.values", "must have 1 to %d entries", maxFilterValues)
	for i, value := range f.Values {
		p.check(utf8.RuneCountInString(value) <= maxFilterValue && !strings.Contains(value, "\x00"),
			fmt.Sprintf("mapping.filter.values[%d]", i), "must be at most %d characters long, without NUL", maxFilterValue)
	}
}

func (p *problems) overrides(path string, fields []mappedField) {
	for _, f := range fields {
		if f.override != nil {
			p.name(path+"."+f.key, *f.override)
		}
	}
}

// Validate checks that relays can claim rows with this mapping. Parse includes the check.
func (m TableMapping) Validate() error {
	var p problems
	p.tableMapping(m)
	return errors.Join(p...)
}

func (p *problems) tableMapping(m TableMapping) {
	if m.ByShard() {
		p.noClaimColumns(m)
	} else {
		p.claimColumns(m)
	}
	p.fieldRules("mapping.columns", m.columns(Columns{}), "a column that relays write cannot have a second role")
	for _, f := range m.columns(Columns{}) {
		isWrittenByRelays := f.rules&exclusive != 0 && *f.value != ""
		p.check(!isWrittenByRelays || *f.value != m.Filter.Column, "mapping.filter.column",
			"%q is also columns.%s: relays cannot select rows by a column that they write", *f.value, f.key)
	}
}

func (p *problems) claimColumns(m TableMapping) {
	p.check(m.Generation != "" || m.ClaimToken != "", "mapping.columns",
		"map generation or claimToken: a claim needs one of them as its fence")
	p.check(m.InProgress != "" || m.ClaimToken != "", "mapping.columns.claimToken",
		"must be mapped where statuses.inProgress is empty: nothing else marks a claimed row")
	p.fieldRules("mapping.statuses", m.statuses(Statuses{}), "each state needs its own value")
}

func (p *problems) fieldRules(path string, fields []mappedField, why string) {
	for i, f := range fields {
		p.check(f.rules&required == 0 || *f.value != "", path+"."+f.key, "must not be empty")
		if f.rules&exclusive == 0 || *f.value == "" {
			continue
		}
		for j, other := range fields {
			isIdentifying := other.rules&identifying != 0
			isEarlierExclusive := other.rules&exclusive != 0 && j < i // Each pair is reported once.
			if isIdentifying || isEarlierExclusive {
				p.check(*f.value != *other.value, path, "%s and %s are both %q: %s", other.key, f.key, *f.value, why)
			}
		}
	}
}

// topics checks that every event has a topic.
func (p *problems) topics(s Settings) {
	from := s.TopicFrom
	if s.Topic != "" {
		p.topic("topic", s.Topic)
	}
	p.check(from.Column == "" || from.Template == "", "topicFrom", "write only one of column and template")
	if from.Column != "" {
		p.identifier("topicFrom.column", from.Column)
	}
	if from.Template != "" {
		p.template("topicFrom.template", from.Template)
	}
	usesPresetTemplate := from.Column == "" && s.Mapping.Preset == PresetDebezium
	everyRowHasTopic := from.Template != "" || usesPresetTemplate
	p.check(s.Topic != "" || everyRowHasTopic, "topic", "is required: it receives the events that have no topic of their own")
}

// template checks a topic template, which may have legal topic characters and {column}
// placeholders.
func (p *problems) template(path, value string) {
	fixed, columns, ok := splitTemplate(value)
	p.check(ok, path, "must have each column in braces, as in orders.{region}, not %q", value)
	p.check(value != "." && value != "..", path, "must not be %q", value)
	for _, column := range columns {
		p.identifier(path, column)
	}
	p.check(utf8.RuneCountInString(value) <= maxTopic, path, "must be at most %d characters long", maxTopic)
	p.topicCharacters(path, fixed)
}

// splitTemplate splits a topic template into its literal text and its column names. For
// "orders.{region}", these are "orders." and "region".
func splitTemplate(value string) (fixed string, columns []string, ok bool) {
	for value != "" {
		before, rest, found := strings.Cut(value, "{")
		fixed += before
		if !found {
			break
		}
		name, after, closed := strings.Cut(rest, "}")
		if !closed || name == "" || strings.Contains(name, "{") {
			return "", nil, false
		}
		columns, value = append(columns, name), after
	}
	return fixed, columns, !strings.Contains(fixed, "}")
}
