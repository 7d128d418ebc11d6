package suggest

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/relayfleet/relayfleet/relay/postgres"
)

// These patterns match the members of an envelope, a JSON object that wraps the real payload with
// its headers or topic. They are stricter than those for columns, because many ordinary payloads
// have "data" and "metadata", and must be sent whole.
var (
	bodyMembers    = words(`payload|body|value|message|data|content`)
	headersMembers = words(`headers?`)
	topicMembers   = words(`(?:destination)?topic|destination`)
	keyMembers     = words(`.*(?:partition(?:id|key)|(?:kafka|message|record)key)`)
)

const unpackAdvice = "Generated columns unpack it: run this and suggest again. " +
	"It rewrites the table, and a value that is not JSON is sent whole."

// findEnvelope detects a payload that is wrapped together with metadata, or a key that is stored in
// the headers. It returns a question for the user and, if possible, SQL that extracts the parts.
func (g *guesser) findEnvelope(payload, headers, key *Column) (question string, sql []string) {
	name := scalar(payload.Name)
	if what := g.opaqueFormat(payload); what != "" {
		return fmt.Sprintf("%s seems to hold %s. Neither relays nor a generated column can unpack that. "+
			"Let the application write the value, the key and the headers to columns of their own.", name, what), nil
	}
	if sql := g.unpackSQL(payload); len(sql) > 0 {
		if payload.Type == "bytea" {
			return name + " holds a JSON envelope around the value. Change the column to text or json and suggest again.", nil
		}
		return name + " holds an envelope around the value. " + unpackAdvice, sql
	}
	if member := commonMember(headers, keyMembers); key == nil && member != "" {
		return fmt.Sprintf("The key is the member %s of %s. %s "+
			"Run the second statement only if consumers expect headers and payload together in one JSON value.",
			scalar(member), scalar(headers.Name), unpackAdvice), g.keyInHeadersSQL(payload, headers, member)
	}
	return "", nil
}

// serializedObject matches the start of what Java's, PHP's and Ruby's own serializers write.
var serializedObject = regexp.MustCompile(`^(?:rO0AB|O:\d+:\\?"|--- !ruby/)`)

// opaqueFormat describes the payload's format if it wraps the value in a way that SQL cannot
// unpack. Otherwise it returns "", also for plain Avro or Protobuf.
func (g *guesser) opaqueFormat(payload *Column) string {
	values := payload.values()
	every := func(test func(string) bool) bool { return len(values) > 0 && all(values, test) }
	switch {
	case every(func(v string) bool {
		return serializedObject.MatchString(v) || strings.HasPrefix(v, "\xac\xed\x00\x05")
	}):
		return "objects in the serialization format of one programming language"
	case every(isListOfEnvelopes):
		return "a list of messages in each row, while a row becomes one record"
	case payload.Type != "bytea":
		return ""
	case every(func(v string) bool { return isBinary(v) && strings.Contains(v, `{"`) }),
		strings.Contains(squash(g.table.Name+payload.Name), "envelope") && all(values, isBinary):
		return "a binary envelope around the value"
	}
	return ""
}

func isBinary(value string) bool {
	hasControlBytes := strings.ContainsFunc(value, func(r rune) bool { return r < '\t' })
	isWhole := len(value) < maxValueLength // A value that was cut may end within a character.
	return hasControlBytes || (isWhole && !utf8.ValidString(value))
}

func isListOfEnvelopes(value string) bool {
	first, isList := strings.CutPrefix(strings.TrimSpace(value), "[")
	return isList && findMember(first, headersMembers) != "" && findMember(first, bodyMembers) != ""
}

func (g *guesser) unpackSQL(payload *Column) (sql []string) {
	body, headers, topic := commonMember(payload, bodyMembers), commonMember(payload, headersMembers), commonMember(payload, topicMembers)
	hasMetadata := headers != "" || topic != ""
	if body == "" || !hasMetadata {
		return nil
	}
	member := func(operator, name string) string {
		return fmt.Sprintf("$1::json %s %s", operator, postgres.Literal(name))
	}
	bodies := memberValues(payload, body)
	switch {
	case len(bodies) > 0 && all(bodies, isBase64Text):
		sql = append(sql, g.generatedSQL("payload", "bytea", "decode("+member("->>", body)+", 'base64')", payload))
	case len(bodies) > 0 && all(bodies, func(v string) bool { return strings.HasPrefix(v, `"`) }):
		sql = append(sql, g.generatedSQL("payload", "text", member("->>", body), payload))
	default:
		sql = append(sql, g.generatedSQL("payload", "json", member("->", body), payload))
	}
	whole := preferWholeValues(payload)
	headers, topic = commonMember(whole, headerNames), commonMember(whole, topicMembers)
	if headers != "" {
		sql = append(sql, g.generatedSQL("headers", "json", member("->", headers), payload))
	}
	if key := commonMember(whole, keyNames); key != "" {
		sql = append(sql, g.generatedSQL("key", "text", member("->>", key), payload))
	}
	if topic != "" {
		sql = append(sql, g.generatedSQL("topic", "text", member("->>", topic), payload))
	}
	return sql
}

// preferWholeValues returns the column without the sampled values that were cut, unless all were.
// Such a value lacks the members that follow a long body.
func preferWholeValues(c *Column) *Column {
	whole := *c
	whole.Sample = where(c.Sample, func(v *string) bool { return v != nil && len(*v) < maxValueLength })
	if len(whole.Sample) == 0 {
		return c
	}
	return &whole
}

// keyInHeadersSQL returns the DDL of two generated columns: the key, taken from the headers, and a
// payload that includes the headers.
func (g *guesser) keyInHeadersSQL(payload, headers *Column, member string) []string {
	return []string{
		g.generatedSQL("key", "text", "$1::json ->> "+postgres.Literal(member), headers),
		g.generatedSQL("payload", "jsonb",
			"jsonb_set(jsonb_object(ARRAY['payload', $1::text]), '{headers}', COALESCE($2::jsonb, '{}'))", payload, headers),
	}
}

func isBase64Text(jsonValue string) bool {
	var text string
	if json.Unmarshal([]byte(jsonValue), &text) != nil || len(text) < 8 {
		return false
	}
	_, err := base64.StdEncoding.DecodeString(text)
	return err == nil
}

// commonMember returns the name of a JSON member that matches n and occurs in every sampled value
// of the column, or "".
func commonMember(c *Column, n names) string {
	if c == nil || len(c.values()) == 0 {
		return ""
	}
	values := c.values()
	name := findMember(values[0], n)
	if !all(values, func(v string) bool { _, has := members(v)[name]; return has }) {
		return ""
	}
	return name
}

func findMember(object string, n names) string {
	if found := where(slices.Sorted(maps.Keys(members(object))), n.match); len(found) > 0 {
		return found[0]
	}
	return ""
}

// memberValues returns the JSON of a member in each sampled value, unless it was cut.
func memberValues(c *Column, name string) (found []string) {
	for _, v := range c.values() {
		if value := members(v)[name]; value != nil {
			found = append(found, string(value))
		}
	}
	return found
}

// members returns the members of a JSON object that may be truncated. A member whose value was cut
// off is nil.
func members(object string) map[string]json.RawMessage {
	found := map[string]json.RawMessage{}
	decoder := json.NewDecoder(strings.NewReader(object))
	if start, err := decoder.Token(); err != nil || start != json.Delim('{') {
		return found
	}
	for {
		token, _ := decoder.Token() // After an error it is no string.
		name, isName := token.(string)
		if !isName {
			return found
		}
		var value json.RawMessage
		err := decoder.Decode(&value)
		found[name] = value
		if err != nil {
			return found
		}
	}
}
