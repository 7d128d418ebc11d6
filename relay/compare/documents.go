package compare

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"unicode/utf8"

	"github.com/relayfleet/relayfleet/relay/encode/jsondoc"
	"github.com/relayfleet/relayfleet/relay/limit"
)

// With table.expand.json.payload, Debezium's router parses each payload and writes it anew. It
// spells numbers in its own way, drops members that are null or an empty array, and gives each
// object of an array the members of the others, as null. This file tells these changes from others.

// explainDocuments describes how two values differ as JSON documents. It is used when no encoding
// reproduces the topic's value. stored is the row's payload.
func explainDocuments(theirs, ours, stored []byte) (detail string, isSameDocument bool) {
	inTopic, isJSON := parseDocument(theirs)
	if !isJSON {
		return noEncodingMatches, false
	}
	fromRelay, isOursJSON := parseDocument(ours)
	inTable, isStoredJSON := parseDocument(stored)
	envelope, _ := inTopic.(map[string]any)
	hasEnvelope := envelope["schema"] != nil && envelope["payload"] != nil
	switch {
	case isOursJSON && areEqual(inTopic, fromRelay, false):
		return "it is the same JSON document in other bytes; " + noEncodingMatches, true
	case isOursJSON && areEqual(inTopic, fromRelay, true):
		return "it is the same JSON document, except for members that are null or an empty array; " + noEncodingMatches, true
	case isStoredJSON && areEqual(inTopic, inTable, true):
		return "the topic has the expanded payload; set encoding.value: Plain, and compare again", false
	case isStoredJSON && hasEnvelope && areEqual(envelope["payload"], inTable, true):
		return "the topic has the expanded payload in an envelope with its schema, which relays cannot send", false
	case isOursJSON:
		return "it is another JSON document; " + noEncodingMatches, false
	default:
		return noEncodingMatches, false
	}
}

// isReformatted reports whether two values are the same JSON document, with the same members.
func isReformatted(theirs, ours []byte) bool {
	inTopic, isJSON := parseDocument(theirs)
	fromRelay, isOursJSON := parseDocument(ours)
	return isJSON && isOursJSON && areEqual(inTopic, fromRelay, false)
}

// explainMembers returns a clause with the members that only one value has, or "".
func explainMembers(theirs, ours []byte) string {
	inTopic, fromRelay := membersOf(theirs), membersOf(ours)
	if slices.Equal(inTopic, fromRelay) {
		return ""
	}
	only := func(names, others []string) string {
		return showNames(slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(others, name) }))
	}
	return "; members only in the topic: " + only(inTopic, fromRelay) + "; only from relays: " + only(fromRelay, inTopic)
}

// membersOf returns the sorted names in a JSON object, and none for any other value.
func membersOf(value []byte) []string {
	document, _ := parseDocument(value)
	object, _ := document.(map[string]any)
	return slices.Sorted(maps.Keys(object))
}

// documentLimits are the limits for a compared document. The size is enough for any row. Checking
// them also ensures that the exponent of each number fits an int.
var documentLimits = limit.JSON{MiB: 100, Depth: limit.Depth}

// parseDocument parses JSON into maps and slices. It does not use jsondoc, which cannot keep two
// large documents open at once.
func parseDocument(text []byte) (document any, isJSON bool) {
	if !json.Valid(text) {
		return nil, false
	}
	if _, err := documentLimits.Check(text); err != nil || !utf8.Valid(text) {
		return nil, false
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber() // As floats, long numbers that differ could be equal.
	err := decoder.Decode(&document)
	return document, err == nil
}

// areEqual reports whether two parsed JSON values are equal. It compares numbers by their exact
// value. With ignoresEmpty, one object may lack a member that is null or an empty array in the
// other.
func areEqual(a, b any, ignoresEmpty bool) bool {
	equal := func(a, b any) bool { return areEqual(a, b, ignoresEmpty) }
	switch a := a.(type) {
	case json.Number:
		b, isNumber := b.(json.Number)
		return isNumber && valueOf(a) == valueOf(b)
	case []any:
		b, isArray := b.([]any)
		return isArray && slices.EqualFunc(a, b, equal)
	case map[string]any:
		b, isObject := b.(map[string]any)
		if ignoresEmpty {
			a, b = withoutEmptyExtras(a, b), withoutEmptyExtras(b, a)
		}
		return isObject && maps.EqualFunc(a, b, equal)
	default:
		return a == b
	}
}

func valueOf(text json.Number) jsondoc.Number {
	number := jsondoc.ParseNumber([]byte(text))
	number.WrittenScale = 0
	return number
}

// withoutEmptyExtras returns a copy without the empty members that the other object lacks.
func withoutEmptyExtras(object, other map[string]any) map[string]any {
	object = maps.Clone(object)
	maps.DeleteFunc(object, func(name string, value any) bool {
		_, isShared := other[name]
		items, isArray := value.([]any)
		isEmpty := value == nil || (isArray && len(items) == 0)
		return isEmpty && !isShared
	})
	return object
}
