package suggest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// guessRecord maps the payload, key, headers and topic of the Kafka record. It returns the key's
// column, or nil if none is named like one.
func (g *guesser) guessRecord(topic string) (*Column, error) {
	headers := cmp.Or(g.own("headers"), g.pick(headerNames, holdsHeaders))
	key := cmp.Or(g.own("key"), g.pick(keyNames, serves("key")))
	if err := g.guessPayload(headers, key); err != nil {
		return nil, err
	}
	if key != nil {
		g.mapKey(key)
	}
	if headers != nil && !headers.isOwn() && headers.isSerializedTwice() {
		g.askToUnquote("headers", headers, `To send none of these headers, write "".`)
	} else {
		g.mapOrOmit("headers", headers, "Each member of this JSON object becomes a header.")
	}
	if c := g.pick(contentTypeNames, serves("content_type")); c != nil {
		g.mapColumn("contentType", c, "Named like the payload's media type.")
	}
	g.guessTopic(topic)
	g.guessHeaderColumns()
	return key, nil
}

const (
	withoutKey = ` With "", records have no key, so also remove any ordering.mode Key.`
	emptyKeys  = "Many rows have an empty %s. Those count as one key, so they share a partition, and one FAILED event can block them all."
)

// isOftenEmpty reports whether over a tenth of the sampled rows hold an empty string.
func (c *Column) isOftenEmpty() bool {
	return len(where(c.values(), func(v string) bool { return v == "" })) > len(c.Sample)/10
}

func (g *guesser) mapKey(c *Column) {
	if !c.isOftenEmpty() {
		g.mapColumn("key", c, "Named like a key or an aggregate's id. It chooses the partition.")
		return
	}
	e := choiceOfColumns("key", fmt.Sprintf(emptyKeys, scalar(c.Name)), append([]*Column{c}, g.alternatives[c]...))
	e.column, e.Why = c, e.Why+withoutKey
	if !c.isOwn() && c.isText() {
		e.Why += " To send only those rows without a key, run this, which rewrites the table, and suggest again."
		e.SQL = []string{g.addColumnSQL("key", "text GENERATED ALWAYS AS (NULLIF("+c.sql()+", '')) STORED")}
	}
	g.add(e)
}

// askForKey asks if a column that could be the key is left without a role, and reports whether it
// has asked. schema apply refuses such a table, and a guess of "" would turn that guard off.
func (g *guesser) askForKey(id *Column) bool {
	possible := g.free(func(c *Column) bool { return facts.MayBeKey(c.Type) && !g.isUnpacked(c) })
	// Libraries that store envelopes commonly send the id that they drew.
	hasEnvelope := g.own("payload") != nil && !slices.ContainsFunc(g.table.Columns, (*Column).isSerializedTwice)
	if len(possible) == 0 && (!hasEnvelope || id.Rising) {
		g.add(columnEntry("key", "", "No column is left that could be a key, so records have none and are not ordered."))
		return false
	}
	e := choiceOfColumns("key", "Which column is the record's key, which chooses the partition?", append(possible, id))
	e.Why += withoutKey
	e.assumed = scalar(id.Name) // Any other column would escape the preview's search for an unmapped mark.
	if empty := where(possible, (*Column).isOftenEmpty); len(empty) > 0 {
		e.Why += " " + fmt.Sprintf(emptyKeys, columnList(empty))
	}
	g.add(e)
	return true
}

// isUnpacked reports whether the column holds the documents from which relay_payload is generated.
func (g *guesser) isUnpacked(c *Column) bool {
	payload := g.own("payload")
	return payload != nil && holdsDocuments(c) && strings.Contains(payload.Default, c.Name)
}

func holdsHeaders(c *Column) bool {
	return (serves("headers")(c) && holdsObjects(c)) || c.isSerializedTwice()
}

// holdsObjects reports whether each sampled value is a JSON object or stands for "no headers": [],
// null or an empty string.
func holdsObjects(c *Column) bool {
	return all(c.values(), func(v string) bool {
		v = strings.TrimSpace(v)
		isEmpty := v == "[]" || v == "null" || v == ""
		return strings.HasPrefix(v, "{") || isEmpty
	})
}

// isDebezium recognises the columns that Debezium's outbox event router requires.
func (g *guesser) isDebezium() bool {
	return all([]string{"id", "aggregatetype", "aggregateid", "payload"}, g.table.hasColumn)
}

func (g *guesser) guessPayload(headers, key *Column) error {
	if c := g.own("payload"); c != nil {
		g.mapColumn("payload", c, "Generated for relays. It is the record's value.")
		g.take(g.free((*Column).isSerializedTwice)) // The source of an unquoted payload needs no other role.
		return nil
	}
	// Fail if the best-named payload column has an unsupported type. The next best match could be
	// the wrong column, such as one that holds the event's name.
	if found := g.candidates(payloadNames); len(found) > 0 {
		isIDOrLabel := found[0].isInteger() || found[0].Type == "enum"
		if !serves("payload")(found[0]) && !isIDOrLabel {
			return unsupportedPayload(found[0])
		}
	}
	c, why := g.pick(payloadNames, serves("payload")), "Named like a payload."
	if documents := g.free(holdsDocuments); c == nil && len(documents) == 1 {
		c, why = g.take(documents), "The only column left with JSON or bytes."
	}
	if c == nil {
		g.askPayload()
		return nil
	}
	if c.isSerializedTwice() {
		g.askToUnquote("payload", c, "If consumers expect the string with its quotes, write "+scalar(c.Name)+".")
		return nil
	}
	if question, sql := g.findEnvelope(c, headers, key); question != "" {
		g.askColumn("payload", c.Name, fmt.Sprintf("%s To send the column as it is, write %s.", question, scalar(c.Name)), sql...)
		return nil
	}
	g.mapColumn("payload", c, why+" It is sent as it is, as the record's value.")
	return nil
}

func holdsDocuments(c *Column) bool {
	if c.isJSON() || c.Type == "bytea" || c.isSerializedTwice() {
		return true
	}
	isObject := func(v string) bool { return strings.HasPrefix(v, "{") }
	return c.isText() && slices.ContainsFunc(c.values(), isObject)
}

// holdsJSONAsText reports whether a text column has only JSON objects and arrays in the sample.
func holdsJSONAsText(c *Column) bool {
	return c.isText() && len(c.values()) > 0 && all(c.values(), func(v string) bool {
		isCut := len(v) >= maxValueLength
		return strings.IndexAny(strings.TrimSpace(v), "{[") == 0 && (isCut || json.Valid([]byte(v)))
	})
}

func unsupportedPayload(c *Column) error {
	fix := "change its type, or add a generated column " + ownPrefix + "payload of one of these types"
	if c.Type == "oid" {
		fix = "it refers to a large object. Let the application store the bytes in the row; with Hibernate, remove @Lob"
	}
	return fmt.Errorf("the table cannot work: its payload %s has type %s, and relays send bytea, text, json or jsonb: %s",
		c.sql(), c.Type, fix)
}

// askPayload asks for the record's value if no column looks like one. The application may only
// announce the event's id, but only the user knows whether that is enough for consumers.
func (g *guesser) askPayload() {
	// The columns that relays write get their roles later.
	possible := g.free(func(c *Column) bool {
		return serves("payload")(c) && !g.isNamed(tokenNames)(c) && !g.isNamed(errorNames)(c)
	})
	id := cmp.Or(g.table.column(g.columnFor("event_id")), &Column{Name: ownPrefix + "id"})
	question, assumed := "The table has no column for the record's value.", id.Name
	if len(possible) > 0 {
		question, assumed = "Which column is the record's value? Possible: "+columnList(possible)+".", possible[0].Name
	}
	var sql []string
	if !g.table.hasColumn("payload") {
		question += " To add a payload, run the statement that adds that column, have the application fill it, and suggest again. " +
			"Rows that are left with NULL there are sent as tombstones."
		sql = append(sql, ddl.WithLockTimeout("ALTER TABLE %s ADD payload %s;", g.table.SQL(), settings.DefaultPayloadType))
	}
	if serves("payload")(id) {
		question += " To send only the event's id, write " + scalar(id.Name) + "."
	} else {
		question += " To send only the event's id, run the statement that adds " + ownPrefix + "payload, " +
			"which rewrites the table, and suggest again."
		sql = append(sql, g.addColumnSQL("payload", "text GENERATED ALWAYS AS ("+id.sql()+"::text) STORED"))
	}
	g.askColumn("payload", assumed, question, sql...)
}

// guessHeaderColumns suggests the columns that are sent as headers. It writes the list even if it
// is empty, so that adding a header is an edit of one line.
func (g *guesser) guessHeaderColumns() {
	columns := g.candidates(contextNames, serves("header"))
	if !g.isDebezium() { // The router does not send the type.
		columns = slices.Concat(g.candidates(typeNames, serves("header")), g.candidates(bareName, serves("header")), columns)
	}
	var items []string
	if c := g.own("traceparent"); c != nil {
		columns = append(columns, c)
	}
	for _, c := range columns {
		g.taken[c] = true
		name := c.Name
		if standard := squash(strings.TrimPrefix(name, ownPrefix)); standard == "traceparent" || standard == "tracestate" {
			name = standard
		}
		items = append(items, fmt.Sprintf("{name: %s, column: %s}", scalar(name), scalar(c.Name)))
	}
	derivesContentType := g.columnFor("content_type") == "" && !g.isDebezium()
	if payload := g.table.column(g.columnFor("payload")); derivesContentType && holdsJSONAsText(payload) {
		items = append(items, "{name: content-type, value: application/json}")
	}
	e := Entry{
		Key: "mapping.headers", Value: "[" + strings.Join(items, ", ") + "]",
		Why: "Further headers: {name: N, column: C}, or a constant {name: N, value: V}. " +
			"Use the names that consumers expect, also for the event's id.",
	}
	g.add(e)
	if traces := g.candidates(traceNames, serves(settings.RoleTraceContext)); len(traces) > 0 && g.own("traceparent") == nil {
		c := g.choose(traceNames, traces)
		g.add(Entry{Key: "tracing.contextColumn", Value: scalar(c.Name), Why: "Relays send its trace context as headers.", column: c})
	}
}
