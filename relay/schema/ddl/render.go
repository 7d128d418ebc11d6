package ddl

import (
	"embed"
	"slices"
	"strings"
	"text/template"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

//go:embed *.sql
var ddlFiles embed.FS

var ddlTemplates = template.Must(template.New("").Option("missingkey=error").ParseFS(ddlFiles, "*.sql"))

func renderFile(file string, values facts.Fragments) string {
	var text strings.Builder
	if err := ddlTemplates.ExecuteTemplate(&text, file, values); err != nil {
		panic(err) // The files are embedded, so only a bug gets here.
	}
	return text.String()
}

// doBlock renders NAME.sql as a DO statement, with a dollar-quote tag that its body does not
// contain.
func doBlock(name string, values facts.Fragments) string {
	return quoteBlock(name, renderFile(name+".sql", values))
}

// quoteBlock returns a DO statement whose tag does not occur in its body.
func quoteBlock(name, body string) string {
	tag := "$" + name + "$"
	for strings.Contains(body, tag) {
		tag = "$_" + tag[1:]
	}
	return "DO " + tag + "\n" + body + tag + ";"
}

// Distinct returns texts without duplicates, in their original order.
func Distinct(texts []string) (kept []string) {
	for _, text := range texts {
		if !slices.Contains(kept, text) {
			kept = append(kept, text)
		}
	}
	return kept
}

var quoted, literal = sqlstore.Quoted, postgres.Literal

func list(names []string) string { return strings.Join(names, ", ") }
