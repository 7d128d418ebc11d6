package settings

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"slices"
)

// Document is one YAML or JSON value of a file.
type Document struct {
	Line int
	// Text is the document's content. It begins with an empty line for each earlier line of the file,
	// so that errors have the file's line numbers.
	Text []byte
}

// SplitDocuments returns the documents of a file of manifests.
func SplitDocuments(file []byte) []Document {
	starts := jsonStarts(file)
	if starts == nil {
		starts = yamlStarts(file)
	}
	var documents []Document
	line := 1
	for i, end := range append(starts[1:], len(file)) {
		text := file[starts[i]:end]
		documents = append(documents, Document{line, slices.Concat(bytes.Repeat([]byte("\n"), line-1), text)})
		line += bytes.Count(text, []byte("\n"))
	}
	return documents
}

var separator = regexp.MustCompile(`(?m)^---(\s|$)`)

func yamlStarts(file []byte) []int {
	starts := []int{0}
	for _, match := range separator.FindAllIndex(file, -1) {
		starts = append(starts, match[0])
	}
	return starts
}

// jsonStarts returns the offset of each JSON value. The result is nil unless the file is a sequence
// of JSON values, such as jq prints.
func jsonStarts(file []byte) (starts []int) {
	decoder := json.NewDecoder(bytes.NewReader(file))
	for {
		var value json.RawMessage
		if err := decoder.Decode(&value); errors.Is(err, io.EOF) {
			return starts
		} else if err != nil {
			return nil
		}
		starts = append(starts, int(decoder.InputOffset())-len(value))
	}
}
