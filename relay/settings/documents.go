package settings

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	yamlv2 "go.yaml.in/yaml/v2"
)

// maxFileBytes limits a file of settings or manifests. The output of the largest Helm charts has a
// few megabytes, most of them in CRDs.
const maxFileBytes = 16 << 20

// ReadFile reads a file of settings or manifests, and stops at the size limit. If stdin is not nil,
// the path "-" stands for it.
func ReadFile(path string, stdin io.Reader) ([]byte, error) {
	input := stdin
	if path != "-" || stdin == nil {
		file, err := os.Open(path) //nolint:gosec // The path is the operator's or the user's own choice.
		if err != nil {
			return nil, err
		}
		defer func() { _ = file.Close() }() // It was only read.
		input = file
	}
	data, err := io.ReadAll(io.LimitReader(input, maxFileBytes+1))
	if len(data) > maxFileBytes {
		return nil, fmt.Errorf("the file is larger than the limit of %d MiB", maxFileBytes>>20)
	}
	return data, err
}

// CheckOneDocument returns an error if a settings file has content after its first YAML document,
// which Parse ignores. It leaves errors in the first document to Parse.
func CheckOneDocument(file []byte) error {
	decoder := yamlv2.NewDecoder(bytes.NewReader(file))
	if decoder.Decode(new(any)) != nil {
		return nil //nolint:nilerr // Parse words that error.
	}
	for {
		var value any
		if err := decoder.Decode(&value); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil || value != nil {
			return errors.New("the settings file has a second YAML document, which has no effect: merge it into the first, or remove it")
		}
	}
}

// Document is one YAML document of a file, or a sequence of JSON values such as jq prints.
type Document struct {
	// Line is the line of the file at which Text begins.
	Line int
	Text []byte
}

// Locate adds the document's place to an error whose line numbers count from the start of Text.
func (d Document) Locate(err error) error {
	if err == nil || d.Line == 1 {
		return err
	}
	return fmt.Errorf("the document at line %d, counting from there: %w", d.Line, err)
}

// CheckOneObject returns an error if the document joins an OutboxRelay or OutboxReplay with another
// object. Parsers keep the last value of a repeated key, so the first object would go unnoticed.
func (d Document) CheckOneObject() error {
	var object yamlv2.MapSlice // It keeps repeated keys, and leaves out those of a merge (<<).
	if !bytes.Contains(d.Text, []byte("OutboxRe")) || yamlv2.Unmarshal(d.Text, &object) != nil {
		return nil //nolint:nilerr // The callers word syntax errors.
	}
	if len(valuesOf(object, "kind")) > 1 && hasOwnKind(object) {
		return fmt.Errorf(`the document at line %d sets "kind" when it already has one: is a --- missing between two objects?`, d.Line)
	}
	return nil
}

// hasOwnKind reports whether the value is an OutboxRelay or OutboxReplay, or a List that has one.
func hasOwnKind(value any) bool {
	if list, isList := value.([]any); isList {
		return slices.ContainsFunc(list, hasOwnKind)
	}
	object, _ := value.(yamlv2.MapSlice)
	kinds := valuesOf(object, "kind")
	return slices.Contains(kinds, "OutboxRelay") || slices.Contains(kinds, "OutboxReplay") || hasOwnKind(valuesOf(object, "items"))
}

func valuesOf(object yamlv2.MapSlice, key string) (values []any) {
	for _, entry := range object {
		if entry.Key == key {
			values = append(values, entry.Value)
		}
	}
	return values
}

var separator = regexp.MustCompile(`(?m)^---([ \t\r]|#.*|$)`)

// SplitDocuments returns the documents of a file of manifests. A YAML decoder would not return
// their text, in which the callers look for repeated keys and wrong spaces.
func SplitDocuments(file []byte) (documents []Document) {
	line := 1
	for _, text := range separator.Split(string(file), -1) {
		documents = append(documents, Document{line, []byte(text)})
		line += strings.Count(text, "\n")
	}
	return documents
}
