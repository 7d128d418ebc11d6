package sqlstore

import (
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
)

// Target is the table as statements name it. Tables that inherit from it are left out, since
// they may hold copies of its rows, unless the mapping calls them partitions.
func Target(table outbox.Table, m outbox.Mapping, shape outbox.Shape) string {
	if shape[m.ID].Unpartitioned && m.PartitionKey == "" {
		return "ONLY " + table.SQL()
	}
	return table.SQL()
}

// Quoted returns a quoted identifier.
func Quoted(name string) string { return pgx.Identifier{name}.Sanitize() }

// errorLength is how many characters of a reason are kept.
func errorLength(column outbox.Column) int {
	if column.Length > 0 {
		return min(int(column.Length), maxReason)
	}
	return maxReason
}

func valueOr(column, cast, missing string) string {
	if column == "" {
		return missing
	}
	return "o." + Quoted(column) + cast
}

// CastName is the type to which parameters for a column are cast.
func CastName(formatted string) string {
	names := map[string]string{
		"bigint": "int8", "integer": "int4", "smallint": "int2", "numeric": "numeric", "boolean": "bool", "uuid": "uuid", "date": "date",
		"bytea": "bytea", "character": "bpchar", "timestamp with time zone": "timestamptz", "timestamp without time zone": "timestamp",
	}
	if name, ok := names[formatted]; ok {
		return name
	}
	return "text"
}

// payload is bytes or text: what is sent is what PostgreSQL prints.
func payload(m outbox.Mapping, shape outbox.Shape) string {
	if shape[m.Payload].Type == "bytea" {
		return "o." + Quoted(m.Payload)
	}
	return "o." + Quoted(m.Payload) + "::text"
}

// ifJSON is the column, or empty if it has another type.
func ifJSON(column string, shape outbox.Shape) string {
	if t := shape[column].Type; t != "json" && t != "jsonb" {
		return ""
	}
	return "o." + Quoted(column)
}

func keyText(m outbox.Mapping, shape outbox.Shape) string {
	if m.Key == "" {
		return "NULL::text"
	}
	return shape.KeyText(m.Key, "o."+Quoted(m.Key))
}

// recordKey is bytes or text, like payload.
func recordKey(m outbox.Mapping, shape outbox.Shape) string {
	if shape[m.Key].Type == "bytea" {
		return "o." + Quoted(m.Key)
	}
	return keyText(m, shape)
}

// unsetUntil is just after the zero values of mappers: -infinity, the years 1, 1753 and 1900, and 1970 in any time zone.
const unsetUntil = "'1970-01-02 00:00+00'"

// createdTime is NULL for a time that cannot be that of the insert. The margin is for writers whose clock or time zone is wrong.
func createdTime(m outbox.Mapping, shape outbox.Shape) string {
	if m.CreatedAt == "" {
		return "NULL::timestamptz"
	}
	column := "o." + shape.Time(m.CreatedAt)
	return "CASE WHEN " + column + " BETWEEN " + unsetUntil + " AND statement_timestamp() + interval '48 hours' THEN " + column + " END"
}

// contentType is the column that names it, or follows from the payload's type.
func contentType(m outbox.Mapping, shape outbox.Shape) string {
	if m.ContentType != "" {
		return "o." + Quoted(m.ContentType) + "::text"
	}
	switch shape[m.Payload].Type {
	case "json", "jsonb":
		return "'application/json'::text"
	case "text", "character varying":
		return "'text/plain; charset=utf-8'::text"
	}
	return "NULL::text"
}

func topicValue(m outbox.Mapping) string {
	if m.TopicTemplate != "" {
		return "NULL::text"
	}
	return valueOr(m.Topic, "::text", "NULL::text")
}

// extraColumns are those of headers, then those of the topic, then those that shape records.
func extraColumns(m outbox.Mapping) (columns []string) {
	for _, h := range m.HeaderColumns {
		columns = append(columns, h.Column)
	}
	for _, part := range m.TopicParts() {
		if part.Column != "" {
			columns = append(columns, part.Column)
		}
	}
	for _, mapped := range m.ShapingColumns {
		columns = append(columns, mapped.Column)
	}
	return columns
}

// extraValues are the extraColumns as text.
func extraValues(m outbox.Mapping) string {
	var values []string
	for _, column := range extraColumns(m) {
		values = append(values, "o."+Quoted(column)+"::text")
	}
	if len(values) == 0 {
		return "NULL::text[]"
	}
	return "ARRAY[" + strings.Join(values, ", ") + "]"
}
