// Command mappingrules writes the admission rules of the type Mapping into the Go file that is its argument.
//
// An unset column or status has the value of the preset, so the rules must know every preset. They take the values from
// package settings, as relays do.
package main

import (
	"cmp"
	"fmt"
	"log"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// markers matches the rules above the type, and the first line of the type.
var markers = regexp.MustCompile(`(?m)(^// \+kubebuilder:validation:XValidation:.*\n)+type Mapping struct`)

func main() {
	file := os.Args[1]
	source, err := os.ReadFile(file)
	if err != nil {
		log.Fatal(err)
	}
	if !markers.Match(source) {
		log.Fatal("the file has no type Mapping with rules")
	}
	var text strings.Builder
	for _, r := range rules() {
		fmt.Fprintf(&text, "// +kubebuilder:validation:XValidation:rule=%q,message=%q\n", r.expression, r.message)
	}
	text.WriteString("type Mapping struct")
	if err := os.WriteFile(file, markers.ReplaceAllLiteral(source, []byte(text.String())), 0o600); err != nil {
		log.Fatal(err)
	}
}

// rule is an expression in CEL that every mapping must make true.
type rule struct{ expression, message string }

const (
	chosenPreset = "self.?preset.orValue('Relayfleet')"
	hasNoStatus  = "size(self.?columns.?status.orValue('status')) == 0"
	isByShard    = chosenPreset + " == 'Queue' || " + hasNoStatus
)

func rules() []rule {
	// With claims in rows, the variable preset is the mapping's preset. With claims by shard, these rules are true.
	inRows := func(expression string) string { return isByShard + " || " + let("preset", chosenPreset, expression) }
	byShard := func(expression string) string { return "!(" + isByShard + ") || " + expression }
	withStatus := slices.DeleteFunc(settings.Presets(), func(name string) bool { return settings.Preset(name).Mapping().Status == "" })
	rows := presetValues{"preset", withStatus}

	return []rule{{
		inRows(isSet(rows.column("generation")) + " || " + isSet(rows.column("claimToken"))),
		"map columns.generation or columns.claimToken: one of them is needed to reject writes from expired claims",
	}, {
		inRows(isSet(rows.status("inProgress")) + " || " + isSet(rows.column("claimToken"))),
		"map columns.claimToken where statuses.inProgress is empty: no other column marks a row as claimed",
	}, {
		inRows(let("values", list(rows.status, statuses...)+".filter(value, size(value) > 0)", "values.all(value, values.exists_one(other, other == value))")),
		"write four different statuses: ready, inProgress, sent and failed must not share a value (unset fields come from the preset)",
	}, {
		writtenColumnsAreDistinct(),
		"columns that relays write must be distinct: give status, generation, claimToken, attempts, leaseUntil, nextAttemptAt, sentAt, failedAt and lastError " +
			"names that differ from each other and from id, eventID, sequence, partitionKey, key, payload and createdAt and from filter.column, " +
			`or "" where the table has none (unset fields come from the preset)`,
	}, {
		inRows(isSet(rows.column("leaseUntil"))),
		"map columns.leaseUntil: a table with a status column needs it",
	}, {
		byShard(list(orValue("columns", ""), "status", "generation", "claimToken", "leaseUntil") + ".all(name, size(name) == 0)"),
		"columns status, generation, claimToken and leaseUntil are not used with claims by shard: leave them out, or use a preset with a status column, such as Relayfleet",
	}, {
		byShard(list(orValue("statuses", ""), statuses...) + ".all(value, size(value) == 0)"),
		"a table without a status column has no status values: leave statuses out",
	}, {
		byShard(list(orValue("columns", "unset"), "attempts", "createdAt", "sentAt", "failedAt", "lastError") + ".all(name, size(name) > 0)"),
		"claims by shard need the columns attempts, createdAt, sentAt, failedAt and lastError: leave the empty name out, and add the column with relayfleet schema apply",
	}, {
		// The ids of these two presets are UUIDs.
		"!(" + hasNoStatus + ") || " + let("preset", chosenPreset, "!(preset in ['Token', 'Debezium']) || "+isSet(rows.column("sequence"))),
		"claims by shard need a number that rises with every insert: map columns.sequence",
	}}
}

var statuses = []string{"ready", "inProgress", "sent", "failed"}

// writtenColumnsAreDistinct has two presets. A mapping without a status takes the columns of claims from Queue, and the others from its own preset.
func writtenColumnsAreDistinct() string {
	own, claims := presetValues{"preset", settings.Presets()}, presetValues{"claims", settings.Presets()}
	written := list(claims.column, "status", "generation", "claimToken", "attempts", "leaseUntil", "nextAttemptAt", "sentAt", "failedAt", "lastError")
	read := "[" + strings.Join([]string{
		own.column("id"), own.column("eventID"), own.column("sequence"), own.column("partitionKey"), own.column("key"), own.column("payload"),
		orValue("filter", "")("column"), claims.column("createdAt"),
	}, ", ") + "]"
	return let("preset", chosenPreset,
		let("claims", hasNoStatus+" ? 'Queue' : preset",
			let("written", written+".filter(name, size(name) > 0)",
				"written.all(name, written.exists_one(other, other == name)) && !"+read+".exists(name, size(name) > 0 && name in written)")))
}

// presetValues makes expressions for the fields of a mapping whose preset is in a variable.
type presetValues struct {
	variable string
	// presets are the values that the variable can have.
	presets []string
}

func (p presetValues) column(name string) string { return p.field("columns", name) }

func (p presetValues) status(name string) string { return p.field("statuses", name) }

// field is the value that the mapping gives a field, or else its preset. It lists only the presets that differ from most.
func (p presetValues) field(group, name string) string {
	values, counts := map[string]string{}, map[string]int{}
	for _, preset := range p.presets {
		mapping := reflect.ValueOf(settings.Preset(preset).Mapping())
		values[preset] = mapping.FieldByName(goName(name)).Interface().(string)
		counts[values[preset]]++
	}
	usual := values[slices.MaxFunc(p.presets, func(a, b string) int { return cmp.Compare(counts[values[a]], counts[values[b]]) })]
	var others []string
	for _, preset := range p.presets {
		if values[preset] != usual {
			others = append(others, quote(preset)+": "+quote(values[preset]))
		}
	}
	if others == nil {
		return orValue(group, usual)(name)
	}
	return fmt.Sprintf("self.?%s.?%s.orValue({%s}[?%s].orValue(%s))", group, name, strings.Join(others, ", "), p.variable, quote(usual))
}

func goName(field string) string {
	if field == "id" {
		return "ID"
	}
	return strings.ToUpper(field[:1]) + field[1:]
}

// orValue makes expressions for the fields of a group that have this value if they are unset.
func orValue(group, unset string) func(name string) string {
	return func(name string) string { return fmt.Sprintf("self.?%s.?%s.orValue(%s)", group, name, quote(unset)) }
}

func list(expression func(name string) string, names ...string) string {
	var items []string
	for _, name := range names {
		items = append(items, expression(name))
	}
	return "[" + strings.Join(items, ", ") + "]"
}

// let binds a variable, for which the CEL of Kubernetes has no macro.
func let(variable, value, expression string) string {
	return fmt.Sprintf("[%s].all(%s, %s)", value, variable, expression)
}

func isSet(text string) string { return "size(" + text + ") > 0" }

// quote avoids two single quotes in a row, which gofmt would replace in a comment.
func quote(text string) string {
	if text == "" {
		return `""`
	}
	return "'" + text + "'"
}
