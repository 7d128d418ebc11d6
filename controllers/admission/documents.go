package admission

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"slices"

	yamlv3 "go.yaml.in/yaml/v3"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// document is one YAML or JSON value of a file.
type document struct {
	line int
	// text is the document's content. It begins with an empty line for each earlier line of the file,
	// so that errors have the file's line numbers.
	text []byte
}

func split(file []byte) []document {
	starts := jsonStarts(file)
	if starts == nil {
		starts = yamlStarts(file)
	}
	var documents []document
	line := 1
	for i, end := range append(starts[1:], len(file)) {
		text := file[starts[i]:end]
		documents = append(documents, document{line, slices.Concat(bytes.Repeat([]byte("\n"), line-1), text)})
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

// objects reads the document as kubectl does, and unpacks a List.
func (d document) objects() (objects []map[string]any, err error) {
	data, err := yaml.YAMLToJSON(d.text)
	if err != nil {
		return nil, settings.SyntaxError(err)
	}
	var value any
	if err := utiljson.Unmarshal(data, &value); err != nil {
		return nil, err
	}
	values := []any{value}
	// A document with items and no spec is a list of objects, as kubectl get prints it.
	if list, isMap := value.(map[string]any); isMap && list["items"] != nil && list["spec"] == nil {
		values, _ = list["items"].([]any)
	}
	for _, value := range values {
		if object, isMap := value.(map[string]any); isMap {
			objects = append(objects, object)
		} else if value != nil {
			return nil, errors.New("write a mapping with apiVersion and kind")
		}
	}
	return objects, nil
}

// duplicateKeys returns an error if a mapping has the same key twice. It uses version 3 of the
// parser, which unlike version 2 lets a key override one from a merge (<<).
func (d document) duplicateKeys() error {
	if err, found := errors.AsType[*yamlv3.TypeError](yamlv3.Unmarshal(d.text, new(any))); found {
		return settings.SyntaxError(err)
	}
	return nil
}
