package plugin

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// manifestFile has the OutboxRelays of a file, and the errors of the documents that cannot be read.
type manifestFile struct {
	fleets   []*unstructured.Unstructured
	problems []error
}

// errYAMLValue replaces YAML errors that have no line number. They quote the offending value, which
// may belong to a Secret.
var errYAMLValue = errors.New("the text is not valid YAML: put values that begin with *, !, { or [ in quotes")

// readManifests reads the OutboxRelays of a file, or of stdin if path is "-". It uses kubectl's
// decoder, so that both read a file in the same way.
func readManifests(path string, stdin io.Reader) (file manifestFile, err error) {
	data, err := settings.ReadFile(path, stdin)
	if err != nil {
		return file, err
	}
	// Windows programs write a byte order mark, and PowerShell writes UTF-16.
	text, _, err := transform.Bytes(unicode.BOMOverride(unicode.UTF8.NewDecoder()), data)
	if err != nil {
		return file, err
	}
	for _, d := range settings.SplitDocuments(text) {
		if err := d.CheckOneObject(); err != nil {
			file.problems = append(file.problems, err)
		}
	}
	decoder := utilyaml.NewYAMLOrJSONDecoder(bytes.NewReader(text), 4096)
	for number := 1; ; number++ {
		var document json.RawMessage
		err := decoder.Decode(&document)
		if errors.Is(err, io.EOF) {
			return file, nil
		}
		_, canContinue := errors.AsType[utilyaml.YAMLSyntaxError](err)
		if canContinue && !strings.Contains(err.Error(), "yaml: line ") {
			err = errYAMLValue
		}
		if err == nil {
			err, canContinue = file.addDocument(document), true
		}
		if err != nil {
			file.problems = append(file.problems, fmt.Errorf("document %d cannot be read: %w", number, err))
		}
		if !canContinue {
			return file, nil
		}
	}
}

func (f *manifestFile) addDocument(document json.RawMessage) error {
	if len(document) == 0 { // It has only comments.
		return nil
	}
	var value any
	if err := utiljson.Unmarshal(document, &value); err != nil || value == nil {
		return err
	}
	return f.addObject(value)
}

func (f *manifestFile) addObject(value any) error {
	fields, _ := value.(map[string]any)
	object := &unstructured.Unstructured{Object: fields}
	switch kind := object.GetKind(); {
	case kind == "OutboxRelay":
		// The output of kubectl get has these, and a new object must not.
		for _, field := range []string{"resourceVersion", "uid", "managedFields"} {
			unstructured.RemoveNestedField(fields, "metadata", field)
		}
		delete(fields, "status")
		f.fleets = append(f.fleets, object)
	case strings.EqualFold(kind, "OutboxRelay"):
		return fmt.Errorf("kind must be OutboxRelay, not %s", kind)
	case kind == "":
		return errors.New("the document is not a Kubernetes object with a kind")
	case object.IsList():
		var problems []error
		items, _ := fields["items"].([]any)
		for _, item := range items {
			problems = append(problems, f.addObject(item))
		}
		return errors.Join(problems...)
	}
	return nil
}
