package suggest

import (
	"fmt"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
)

type listedTable struct {
	outbox.Table
	// Visible: the search path finds the table without its schema.
	Visible bool
}

// findTable accepts a name as the catalog has it or in SQL's quotes, with or without its schema.
// It never picks a table whose name is only similar.
func findTable(tables []listedTable, typed string) (outbox.Table, error) {
	spells := func(text, name string) bool { return text == name || text == quoteName(name) }
	named := func(t listedTable) bool { return spells(typed, t.Name) }
	qualified := func(t listedTable) bool {
		for i, r := range typed {
			if r == '.' && spells(typed[:i], t.Schema) && spells(typed[i+1:], t.Name) {
				return true
			}
		}
		return false
	}
	for _, test := range []func(listedTable) bool{qualified, func(t listedTable) bool { return named(t) && t.Visible }, named} {
		switch found := where(tables, test); {
		case len(found) == 1:
			return found[0].Table, nil
		case len(found) > 1:
			return outbox.Table{}, fmt.Errorf("several tables are named %q: write one of %s", typed, tableNames(found))
		}
	}
	if near := nearMatches(tables, typed); len(near) > 0 {
		return outbox.Table{}, fmt.Errorf("no table is named %q, and names are case-sensitive. Did you mean %s?", typed, tableNames(near))
	}
	return outbox.Table{}, fmt.Errorf("no table is named %q or has a similar name: check the database in the URL. A view cannot be served", typed)
}

// nearMatches are the tables of the first kind that has any: another spelling, a part of the name, any outbox.
func nearMatches(tables []listedTable, typed string) []listedTable {
	name := squash(typed[strings.LastIndex(typed, ".")+1:])
	for _, test := range []func(string) bool{
		func(other string) bool { return other == name },
		func(other string) bool {
			return min(len(name), len(other)) > 2 && (strings.Contains(other, name) || strings.Contains(name, other))
		},
		func(other string) bool { return strings.Contains(other, "outbox") },
	} {
		if found := where(tables, func(t listedTable) bool { return test(squash(t.Name)) }); len(found) > 0 {
			return found
		}
	}
	return nil
}

func tableNames(tables []listedTable) string {
	var names []string
	for _, t := range tables {
		name := t.Schema + "." + t.Name
		if strings.ContainsAny(t.Schema+t.Name, `." `) {
			name = t.SQL()
		}
		names = append(names, name)
	}
	return shortList(names)
}
