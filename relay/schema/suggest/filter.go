package suggest

import (
	"fmt"
	"slices"
)

// guessFilter suggests a filter if a column seems to name each row's recipient, so that relays do
// not publish and mark the rows of another reader.
func (g *guesser) guessFilter() {
	isAlwaysFilled := func(c *Column) bool { return c.NotNull || (len(c.Sample) > 0 && !c.hasNull()) }
	c := g.pick(recipientNames, serves("filter"), isAlwaysFilled)
	if c == nil {
		return
	}
	filter := func(values string) string { return fmt.Sprintf("{column: %s, values: [%s]}", scalar(c.Name), values) }
	values := knownValues(c)
	if len(values) == 1 {
		g.add(Entry{
			Key:    "mapping.filter",
			column: c,
			Value:  filter(scalar(values[0])),
			Why: "The column seems to name each row's recipient, and this is the only value found. " +
				"Rows with another value are left alone and not published. Remove this line to serve all rows.",
		})
		return
	}
	e := Entry{
		Key: "mapping.filter", Value: filter(""), Kind: Question, assumed: filter("unknown"), column: c,
		Why: "The column seems to name each row's recipient. Which values belong in Kafka? " +
			"Relays leave the other rows alone. Remove this line to serve all rows.",
	}
	if len(values) > 0 {
		e.Why += " Found: " + valueList(values) + "."
	}
	g.add(e)
}

// knownValues returns the distinct values that occur in a column's sample, its default, or a
// declaration such as an enum.
func knownValues(c *Column) []string {
	values := slices.Concat(c.Declared, c.values(), []string{c.defaultValue()})
	slices.Sort(values)
	return where(slices.Compact(values), func(v string) bool { return v != "" })
}
