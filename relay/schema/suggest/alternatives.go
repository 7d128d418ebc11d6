package suggest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// choose reserves the first of the columns, and remembers those that fit as well. If the first is
// empty in every sampled row, so does one with a worse name that is never NULL.
func (g *guesser) choose(n names, columns []*Column) *Column {
	chosen := g.take(columns)
	if g.alternatives == nil {
		g.alternatives = map[*Column][]*Column{}
	}
	g.alternatives[chosen] = g.free(func(c *Column) bool {
		if !slices.Contains(columns, c) || c.isEmpty() || g.agree(chosen, c) {
			return false
		}
		return g.rank(n, c) == g.rank(n, chosen) || (chosen.isEmpty() && !c.hasNull())
	})
	return chosen
}

// isEmpty reports whether the sample has rows, and the column holds nothing in any of them.
func (c *Column) isEmpty() bool {
	return len(c.Sample) > 0 && all(c.values(), func(v string) bool { return v == "" })
}

// agree reports whether the sample shows that either column would do. Two times that mark an
// outcome only need to be set in the same rows.
func (g *guesser) agree(a, b *Column) bool {
	isMark := a.isTime() && a.startsNull()
	return len(a.Sample) > 0 && !g.anyRow(func(row int) bool {
		if isMark || !a.isSet(row) || !b.isSet(row) {
			return a.isSet(row) != b.isSet(row)
		}
		return *a.Sample[row] != *b.Sample[row]
	})
}

// askAboutAlternatives turns a guess into a question if a column without a role fits as well. The
// value becomes a list, which validation refuses, whereas "" is valid for an optional role.
func (g *guesser) askAboutAlternatives() {
	for i := range g.Entries {
		e := &g.Entries[i]
		others := where(g.alternatives[e.column], func(c *Column) bool { return !g.taken[c] })
		if len(others) == 0 || e.Key == "mapping.columns.partitionKey" {
			continue
		}
		if e.Kind != Guessed {
			e.Why += fmt.Sprintf(" In place of %s, the right column may be %s.", scalar(e.column.Name), columnList(others))
			continue
		}
		var values []string
		e.Why = "Several columns fit equally well. Which is the right one? Replace the list by one of its items."
		for _, c := range append([]*Column{e.column}, others...) {
			g.taken[c] = true
			value, hint := describeChoice(e.Key, c)
			values, e.Why = append(values, value), e.Why+hint
		}
		e.Kind, e.assumed, e.Value = Question, e.Value, "["+strings.Join(values, ", ")+"]"
	}
}

// describeChoice returns the value that a setting has with the column, and what the user should
// know before choosing it.
func describeChoice(key string, c *Column) (value, hint string) {
	name := scalar(c.Name)
	switch {
	case key == "topicFrom.template":
		return scalar("{" + c.Name + "}"), ""
	case key == "mapping.filter":
		return fmt.Sprintf("{column: %s, values: [%s]}", name, valueList(knownValues(c))), ""
	case key == "mapping.columns.status":
		hint = fmt.Sprintf(" With %s, mapping.statuses needs its values (%s).", name, cmp.Or(valueList(statusValues(c)), "none recognised"))
	case c.isEmpty():
		hint = " " + name + " is empty in every sampled row."
	case c.isSerializedTwice():
		hint = " " + name + " holds JSON that was serialized twice, and would be sent as a JSON string."
	}
	return name, hint
}
