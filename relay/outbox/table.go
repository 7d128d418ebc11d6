package outbox

import (
	"strings"

	"github.com/jackc/pgx/v5"
)

// Table names an outbox verbatim, as PostgreSQL's catalogue has it.
type Table struct{ Schema, Name string }

// SQL is the table's name as it stands in a statement: quoted, never resolved
// by a search path.
func (t Table) SQL() string { return pgx.Identifier{t.Schema, t.Name}.Sanitize() }

// Literal is a string constant; its type follows from where it stands, so that
// it fits text, numbers and enums alike.
func Literal(value string) string {
	if strings.Contains(value, `\`) {
		return `E'` + strings.NewReplacer(`\`, `\\`, `'`, `''`).Replace(value) + `'`
	}
	return `'` + strings.ReplaceAll(value, `'`, `''`) + `'`
}
