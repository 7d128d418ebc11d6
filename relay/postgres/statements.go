package postgres

import (
	"embed"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"sync"
	"text/template"

	"github.com/jackc/pgx/v5"
)

// Statement is an SQL file rendered for review. SQL has the file's leading comment lines, then the
// tag /* relayfleet:NAME */, then the statement.
type Statement struct{ Name, SQL string }

// Templates are the files sql/*.sql of one package. Values are inserted as they are, so callers
// quote them.
type Templates struct{ files func() *template.Template }

// ParseTemplates parses embedded files at their first use, since a relay needs those of only one
// store. Rendering panics on an error, which only a bug can cause.
func ParseTemplates(folders ...fs.FS) Templates {
	return Templates{sync.OnceValue(func() *template.Template {
		all := template.New("").Option("missingkey=error")
		for _, files := range folders {
			template.Must(all.ParseFS(files, "sql/*.sql"))
		}
		return all
	})}
}

// Render returns the SQL of the named file, ready to send. It drops the file's leading comment
// lines, because pg_stat_activity shows only the first 1,024 bytes of a statement.
func (t Templates) Render(name string, data any) string {
	sql := t.Statement(name, data).SQL
	for strings.HasPrefix(sql, "--") {
		_, sql, _ = strings.Cut(sql, "\n")
	}
	return taggedQuery.ReplaceAllString(sql, "$0 $1")
}

// taggedQuery matches a query's tag and first word. Render repeats the tag after that word, because
// pg_stat_statements drops leading comments in PostgreSQL 18.
var taggedQuery = regexp.MustCompile(`^(/\* relayfleet:\w+ \*/)\n(SELECT|WITH|INSERT|UPDATE|DELETE)\b`)

// All renders every file, sorted by name.
func (t Templates) All(data any) []Statement {
	var all []Statement
	for _, file := range t.files().Templates() {
		if name, isFile := strings.CutSuffix(file.Name(), ".sql"); isFile {
			all = append(all, t.Statement(name, data))
		}
	}
	slices.SortFunc(all, func(a, b Statement) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// Statement renders one file with its comment.
func (t Templates) Statement(name string, data any) Statement {
	var sql strings.Builder
	if err := t.files().ExecuteTemplate(&sql, name+".sql", data); err != nil {
		panic(err)
	}
	return Statement{Name: name, SQL: strings.TrimSpace(sql.String())}
}

//go:embed sql/*.sql
var sqlFiles embed.FS

var templates = ParseTemplates(sqlFiles)

// Transaction control, shared with the stores.
var (
	BeginSQL    = templates.Render("begin", nil)
	CommitSQL   = templates.Render("commit", nil)
	RollbackSQL = templates.Render("rollback", nil)
)

// Statements returns every statement that this package can send. channel is the one that a Listener
// would use.
func Statements(config Config, channel string) []Statement {
	config = config.withDefaults()
	config.HasOwnershipSession = true // The list is that of a relay, whichever command prints it.
	data := config.settingsData(config.sessionSettings())
	data["Backend"] = Literal("12345")
	data["Channel"] = pgx.Identifier{channel}.Sanitize()
	return templates.All(data)
}

// Statements returns the statements of this package with the settings of db.
func (db *DB) Statements(channel string) []Statement { return Statements(db.config, channel) }

// Literal returns an untyped SQL string constant, which fits text, number and enum columns.
func Literal(value string) string {
	if strings.Contains(value, `\`) {
		return `E'` + strings.NewReplacer(`\`, `\\`, `'`, `''`).Replace(value) + `'`
	}
	return `'` + strings.ReplaceAll(value, `'`, `''`) + `'`
}
