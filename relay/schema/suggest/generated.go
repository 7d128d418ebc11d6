package suggest

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"regexp"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/postgres"
)

// generatedSQL returns the DDL of a generated column, whose expression has the sources as $1 and so
// on. The expression runs in a function that catches its errors, which would otherwise fail the
// application's INSERT. A payload is then the first source as it is, and any other part is NULL.
func (g *guesser) generatedSQL(ownName, columnType, expression string, sources ...*Column) string {
	fallback := "NULL"
	if ownName == "payload" {
		fallback = unchanged(sources[0], columnType)
	}
	var types, arguments []string
	for _, c := range sources {
		types, arguments = append(types, c.Type), append(arguments, c.sql())
	}
	body := fmt.Sprintf("BEGIN RETURN %s; EXCEPTION WHEN OTHERS THEN RETURN %s; END", expression, fallback)
	// The checksum keeps the functions of different tables apart, however long their names are.
	name := fmt.Sprintf("%s.%s%s_%08x", quoteName(g.table.Schema), ownPrefix, ownName, crc32.ChecksumIEEE([]byte(g.table.Name+body)))
	return fmt.Sprintf("CREATE OR REPLACE FUNCTION %s(%s) RETURNS %s IMMUTABLE LANGUAGE plpgsql AS %s; "+
		"GRANT EXECUTE ON FUNCTION %[1]s(%[2]s) TO PUBLIC; ", name, strings.Join(types, ", "), columnType, postgres.Literal(body)) +
		g.addColumnSQL(ownName, fmt.Sprintf("%s GENERATED ALWAYS AS (%s(%s)) STORED", columnType, name, strings.Join(arguments, ", ")))
}

// unchanged returns an expression that converts the source, as $1, to another type.
func unchanged(source *Column, columnType string) string {
	switch {
	case source.Type == columnType:
		return "$1"
	case source.Type == "bytea":
		return "convert_from($1, 'UTF8')"
	case columnType == "bytea":
		return "convert_to($1::text, 'UTF8')"
	case columnType == "json":
		return "to_json($1)"
	case columnType == "jsonb": // Not all json is valid jsonb.
		return "to_jsonb($1::text)"
	}
	return "$1::text"
}

// quotedDocument matches the start of a JSON string that holds an object or an array, in Go and in
// PostgreSQL.
var quotedDocument = regexp.MustCompile(`^[[:space:]]*"[{[]`)

// isSerializedTwice reports whether a sampled value is a JSON document within a JSON string. One is
// enough, because a table may have several writers.
func (c *Column) isSerializedTwice() bool {
	return slices.ContainsFunc(c.values(), func(v string) bool {
		var inner string
		isCut := len(v) >= maxValueLength
		return quotedDocument.MatchString(v) && (isCut || (json.Unmarshal([]byte(v), &inner) == nil && json.Valid([]byte(inner))))
	})
}

// askToUnquote offers a generated column for a payload or headers that were serialized twice. A
// payload keeps its kind of type, from which relays derive the content type.
func (g *guesser) askToUnquote(role string, c *Column, otherwise string) {
	text := unchanged(c, "text")
	columnType, document := "json", "("+text+"::json #>> '{}')::json"
	switch {
	case c.Type == "bytea" && role == "payload":
		columnType, document = "bytea", "convert_to("+document+"::text, 'UTF8')"
	case !c.isJSON():
		columnType, document = "text", document+"::text"
	}
	if role == "payload" { // Other strings, such as "1", stay strings.
		document = fmt.Sprintf("CASE WHEN %s ~ '%s' THEN %s ELSE %s END", text, quotedDocument, document, unchanged(c, columnType))
	}
	g.askColumn(role, c.Name, fmt.Sprintf("%s holds JSON that was serialized twice: a JSON string with a document in it. "+
		"To use the document, run this, which rewrites the table, and suggest again. %s", scalar(c.Name), otherwise),
		g.generatedSQL(role, columnType, document, c))
}
