package main

import (
	"regexp"
	"strings"
)

// eachSchema visits a schema and all schemas below it.
func eachSchema(schema object, visit func(object)) {
	if schema == nil {
		return
	}
	visit(schema)
	for name := range child(schema, "properties") {
		eachSchema(child(schema, "properties", name), visit)
	}
	eachSchema(child(schema, "items"), visit)
	eachSchema(child(schema, "additionalProperties"), visit)
}

func unwrapDescription(schema object) {
	if text, ok := schema["description"].(string); ok {
		schema["description"] = unwrap(text)
	}
}

// listItem requires an indent before a number, because a wrapped sentence may end with one.
var listItem = regexp.MustCompile(`^(\s*[-*]|\s+\d+\.) `)

// unwrap puts each paragraph and each list item of a comment on one line, because kubectl explain
// wraps every line again at its own width. Other indented lines are examples, and stay as they are.
func unwrap(comment string) string {
	var lines []string
	var inParagraph, inItem bool
	for line := range strings.SplitSeq(comment, "\n") {
		words := strings.TrimSpace(line)
		indented := !strings.HasPrefix(line, words)
		continuesItem, continuesParagraph := inItem && indented, inParagraph && !indented
		switch {
		case words == "":
			inParagraph, inItem = false, false
		case listItem.MatchString(line):
			inParagraph, inItem = false, true
		case continuesItem, continuesParagraph:
			lines[len(lines)-1] += " " + words
			continue
		default:
			inParagraph, inItem = !indented, false
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}
