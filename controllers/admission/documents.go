package admission

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"

	yamlv3 "go.yaml.in/yaml/v3"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/relay/settings"
)

type document struct{ settings.Document }

// objects reads the document with kubectl's decoder, and unpacks a List.
func (d document) objects() (objects []map[string]any, err error) {
	var values []any
	for decoder := utilyaml.NewYAMLOrJSONDecoder(bytes.NewReader(d.Text), 4096); ; {
		data := json.RawMessage("null") // A document of comments leaves it unchanged.
		if err := decoder.Decode(&data); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			_, withLine := yaml.YAMLToJSON(d.Text) // The decoder names no line in JSON.
			return nil, settings.SyntaxError(cmp.Or(withLine, err))
		}
		var value any
		if err := utiljson.Unmarshal(data, &value); err != nil {
			return nil, err
		}
		items := []any{value}
		// A document with items and no spec is a list of objects, as kubectl get prints it.
		if list, isMap := value.(map[string]any); isMap && list["items"] != nil && list["spec"] == nil {
			items, _ = list["items"].([]any)
		}
		values = append(values, items...)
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
	if err, found := errors.AsType[*yamlv3.TypeError](yamlv3.Unmarshal(d.Text, new(any))); found {
		return d.Locate(settings.SyntaxError(err))
	}
	return nil
}
