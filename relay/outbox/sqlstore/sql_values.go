package sqlstore

import (
	"cmp"
	"fmt"
	"maps"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// Values fill the templates in sql/. Names and literals are quoted; a column or status that the
// table lacks is empty.
type Values map[string]any

// With returns a copy of v with more values.
func (v Values) With(more Values) Values {
	all := maps.Clone(v)
	maps.Copy(all, more)
	return all
}

// Values are those that both stores use.
func (c Config) Values(l Layout) Values {
	m := c.Mapping
	return Values{
		"Table": Target(c.Table, m, l.Columns), "TableName": postgres.Literal(c.Table.SQL()), "InFilter": l.Columns.InFilter(m),
		"AuditTable": l.OwnSchemas.Table(c.Table, AuditTableName).SQL(), "CrashTable": l.OwnSchemas.Table(c.Table, CrashTableName).SQL(),
		"JournalTable": l.OwnSchemas.Table(c.Table, JournalTableName).SQL(), "AuditHasName": !l.AuditLacksName,
		"SecondJournalTable": outbox.Table{Schema: l.SecondJournal, Name: JournalTableName}.SQL(), "OfSecondJournal": false,
		"IDType": CastName(l.Columns[m.ID].Type), "TokenType": CastName(l.Columns[m.ClaimToken].Type),
		"PartitionType": CastName(l.Columns[m.PartitionKey].Type), "ErrorLength": errorLength(l.Columns[m.LastError]),
		"BacklogCap": BacklogCap, "MaxEventBytes": maxEventBytes, "ExplainedFailures": explainedFailures,
		"WhyCrashedRelays": problem.WhyCrashedRelays, "WhyUnreadable": problem.WhyUnreadable, "WhyMarked": problem.WhyMarked,
		"Partitioned": l.Columns[m.ID].Type != "" && !l.Columns[m.ID].Unpartitioned,
	}.With(columnNames(m)).With(columnValues(m, l.Columns)).With(sentValues(m, l.Columns)).With(c.ordering(l)).With(l.Partitions.values(m))
}

// QuoteAll quotes the texts that are not empty.
func QuoteAll(quote func(string) string, texts map[string]string) Values {
	values := Values{}
	for name, text := range texts {
		if text != "" {
			text = quote(text)
		}
		values[name] = text
	}
	return values
}

func columnNames(m outbox.Mapping) Values {
	return QuoteAll(Quoted, map[string]string{
		"ID": m.ID, "EventID": m.EventID, "PartitionKey": m.PartitionKey, "Order": m.Order(), "Priority": m.Priority,
		"StatusColumn": m.Status, "Generation": m.Generation, "ClaimToken": m.ClaimToken, "Attempts": m.Attempts, "Counter": m.Counter(),
		"LeaseUntil": m.LeaseUntil, "NextAttemptAt": m.NextAttemptAt, "SentAt": m.SentAt, "FailedAt": m.FailedAt, "LastError": m.LastError,
		// A finished row needs no due time, so that column can hold the time of the outcome.
		"FailedTime": cmp.Or(m.FailedAt, m.NextAttemptAt),
	})
}

// sentValues mark a published row. SentTime is the column from which retention counts. With claims
// by shard, retention keeps the rows before EarliestSentTime, because no relay has sent them.
func sentValues(m outbox.Mapping, shape outbox.Columns) Values {
	sentTime, earliest := m.SentAt, EndOfZeroTimes
	switch {
	case shape.IsFlag(m.SentAt) && m.ByShard():
		sentTime, earliest = m.CreatedAt, "'-infinity'"
	case shape.IsFlag(m.SentAt) || m.SentAt == "":
		sentTime = m.NextAttemptAt
	}
	return Values{
		"SentTime":         Quoted(sentTime),
		"EarliestSentTime": earliest,
		"SentIsFlag":       shape.IsFlag(m.SentAt),
		"IsSent":           shape.IsSet(m.SentAt),
		"IsUnsent":         shape.IsUnset(m.SentAt),
		"SentStamp":        shape.Stamp(m.SentAt),
		"SentBlank":        shape.Blank(m.SentAt),
	}
}

// IndexValues returns v for the definition of an index, which names no alias and no virtual column.
func (c Config) IndexValues(v Values, l Layout, name string) Values {
	v = v.With(Values{"Index": Quoted(name), "Table": c.Table.SQL()})
	if filter := c.Mapping.Filter; l.Columns[filter.Column].Virtual != "" {
		v["InFilter"] = Indexable(l.Columns, filter.Column) + outbox.IsAnyOf(filter.Values)
	}
	return v
}

// columnValues are expressions over the row o, with a constant for a missing column.
func columnValues(m outbox.Mapping, shape outbox.Columns) Values {
	text := func(column string) string { return valueOr(column, "::text", "NULL::text") }
	number := func(column string) string { return valueOr(column, "::int8", "0::int8") }
	return Values{
		"GenerationOrZero": number(m.Generation), "CounterOrZero": number(m.Counter()), "AttemptsOrZero": number(m.Attempts),
		"TokenText": text(m.ClaimToken), "PartitionText": text(m.PartitionKey), "ErrorText": text(m.LastError),
		"KeyText": keyText(m, shape), "RecordKey": recordKey(m, shape), "HeadersText": text(m.Headers),
		"TopicText": topicValue(m), "OwnTopic": ownTopic(m),
		"CreatedOrNull": createdTime(m, shape), "JSONPayload": ifJSON(m.Payload, shape), "JSONHeaders": ifJSON(m.Headers, shape),
		"HasCreated": m.CreatedAt != "", "UnsetUntil": EndOfZeroTimes,
		"IsPostponed": "starts_with(" + text(m.LastError) + ", " + postgres.Literal(event.Postponed) + ")",
		"Payload":     payload(m, shape), "ContentType": contentType(m, shape), "ExtraColumns": extraValues(m),
	}
}

func (c Config) ordering(l Layout) Values {
	m := c.Mapping
	return Values{
		"ByShard": m.ByShard(), "ByKey": c.Order.ByKey, "OrdersTable": c.Order.OrdersTable, "Halt": c.Order.Halt && m.Failed != "",
		"OrderIsIndexed": !MayOverflowIndex(l.Columns[m.Order()]),
		"OrderIsInteger": isInteger(l.Columns[m.Order()]), "OrderIsPrimaryKey": m.Order() == m.ID && m.PartitionKey == "",
		"Sequence": l.Sequence.Name, "SequenceOID": postgres.Literal(strconv.FormatUint(uint64(l.Sequence.OID), 10)),
	}
}

// limits returns the LIMIT values of the templates for a claim of that many rows. A key scan visits
// at least 500 keys, so that it gets past blocked keys quickly.
func (o Order) limits(rows int) Values {
	return Values{
		"Limit": rows, "HalfLimit": (rows + 1) / 2, "KeyScanLimit": max(4*rows, 500), "OldestLimit": max(1, rows*o.OldestPercent/100),
	}
}

func (v Values) forReplay(s Selection) Values {
	status := "Failed"
	if s.Republish {
		status = "Sent"
	}
	selectedTime := fmt.Sprint("o.", v[status+"Time"])
	if s.Waiting {
		selectedTime = fmt.Sprint(v["CreatedOrNull"])
	}
	return v.With(Values{
		"ByIDs": s.IDs != nil, "Republish": s.Republish, "SelectsWaiting": s.Waiting, "ByAddress": false, "ByNumber": false,
		"ReplayTime": v[status+"Time"], "SelectedTime": selectedTime,
	})
}

// Target is the table as statements name it. Tables that inherit from it are left out, since
// they may hold copies of its rows, unless the mapping calls them partitions.
func Target(table outbox.Table, m outbox.Mapping, shape outbox.Columns) string {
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

// payload is the SQL for the payload column. bytea is sent as it is, and any other type as the text
// that PostgreSQL prints for it.
func payload(m outbox.Mapping, shape outbox.Columns) string {
	if shape[m.Payload].Type == "bytea" {
		return "o." + Quoted(m.Payload)
	}
	return "o." + Quoted(m.Payload) + "::text"
}

// ifJSON is the column, or empty if it has another type.
func ifJSON(column string, shape outbox.Columns) string {
	if t := shape[column].Type; t != "json" && t != "jsonb" {
		return ""
	}
	return "o." + Quoted(column)
}

func keyText(m outbox.Mapping, shape outbox.Columns) string {
	if m.Key == "" {
		return "NULL::text"
	}
	return shape.KeyText(m.Key, "o."+Quoted(m.Key))
}

// recordKey is bytes or text, like payload.
func recordKey(m outbox.Mapping, shape outbox.Columns) string {
	if shape[m.Key].Type == "bytea" {
		return "o." + Quoted(m.Key)
	}
	return keyText(m, shape)
}

// EndOfZeroTimes is the SQL for a time just after the zero values that ORMs and drivers write in
// place of NULL: -infinity, the years 1, 1753 and 1900, and the start of 1970 in any time zone.
const EndOfZeroTimes = "'1970-01-02 00:00+00'"

// createdTime is the SQL for a row's creation time. It gives NULL for a time that cannot be that of
// the insert: a zero value, or one more than 48 hours ahead. That margin is for writers whose clock
// or time zone is wrong.
func createdTime(m outbox.Mapping, shape outbox.Columns) string {
	if m.CreatedAt == "" {
		return "NULL::timestamptz"
	}
	column := "o." + shape.Time(m.CreatedAt)
	return "CASE WHEN " + column + " BETWEEN " + EndOfZeroTimes + " AND statement_timestamp() + interval '48 hours' THEN " + column + " END"
}

// contentType returns the SQL for an event's content type. That is the mapped column if there is
// one, and otherwise a constant that depends on the type of the payload column.
func contentType(m outbox.Mapping, shape outbox.Columns) string {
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

// ownTopic returns the SQL expression for a row's own topic, which Content.topicOf computes in Go.
// The expression is NULL if any column in the topic template is NULL.
func ownTopic(m outbox.Mapping) string {
	if m.TopicTemplate == "" {
		return "COALESCE(" + topicValue(m) + ", '')"
	}
	var parts []string
	for _, part := range m.TopicParts() {
		parts = append(parts, postgres.Literal(part.Text)+"::text")
		if part.Column != "" {
			parts = append(parts, "o."+Quoted(part.Column)+`::text COLLATE "C"`)
		}
	}
	return "(" + strings.Join(parts, " || ") + ")"
}

// extraColumns are the columns that fill Content.extra, in this order: those of headers, those of
// the topic template, and those that the encoder reads.
func extraColumns(m outbox.Mapping) (columns []string) {
	for _, h := range m.HeaderColumns {
		columns = append(columns, h.Column)
	}
	for _, part := range m.TopicParts() {
		if part.Column != "" {
			columns = append(columns, part.Column)
		}
	}
	for _, mapped := range m.EncoderColumns {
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
