package settings

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

// manifest is a Kubernetes object, or a list of them. The relays' build lacks the API's types, but
// a spec has the keys of a settings file, apart from the table and operatorFields.
type manifest struct {
	APIVersion, Kind string
	Metadata         Fleet
	Spec             map[string]any
	Items            []manifest
}

const apiGroup = "outbox.relayfleet.io/"

// CheckAPIVersion returns an error that says what to change, unless the API server serves that
// version of the kind.
func CheckAPIVersion(apiVersion, kind string) error {
	const served = apiGroup + "v1beta1"
	switch {
	case apiVersion == served:
		return nil
	case apiVersion == apiGroup+"v1alpha1" && kind == "OutboxRelay":
		return fmt.Errorf("apiVersion: write %s in place of v1alpha1, and in the spec %s", served, keepOldDefaults)
	default:
		return errors.New("apiVersion: write " + served)
	}
}

// operatorFields are the fields of a spec that refer to Secrets, or that only the operator reads.
var operatorFields = []string{
	"database", "kafka.tls", "kafka.authentication", "tracing.collector", "destination",
	"schemaRegistry.tls", "schemaRegistry.authentication", "schemaRegistry.headers",
	"provision", "scaling", "replicas", "suspend", "logLevel", "backlog", "podMonitor", "networkPolicy",
	"image", "serviceAccount", "commonMetadata", "pod",
}

// withManifest returns the settings of the file's OutboxRelay, with the connections of s.
func (s Settings) withManifest(file []byte) (Settings, error) {
	m, err := findManifest(file, s.Fleet)
	if err != nil {
		return s, err
	}
	edited, err := m.settings()
	if err != nil {
		return s, err
	}
	s.Kafka.Partitioner = edited.Kafka.Partitioner
	edited.Fleet, edited.Database, edited.Kafka = s.Fleet, s.Database, s.Kafka
	if edited.Tracing != nil && edited.Tracing.ContextColumn == "" {
		edited.Tracing = nil // It had only a collector.
	}
	if to, from := edited.SchemaRegistry, s.SchemaRegistry; to != nil {
		if from == nil || from.URL != to.URL {
			return s, errors.New("schemaRegistry.url: must be in the settings too, which provide all connections: apply that part first")
		}
		to.TLS, to.Authentication, to.Headers = from.TLS, from.Authentication, from.Headers
	}
	return edited, nil
}

// findManifest returns the file's only OutboxRelay, or else that of the fleet. It ignores mistakes
// in other documents, because charts often repeat a label.
func findManifest(file []byte, fleet Fleet) (manifest, error) {
	var found []manifest
	for _, d := range SplitDocuments(file) {
		if !bytes.Contains(d.Text, []byte("OutboxRelay")) {
			continue
		}
		if err := d.CheckOneObject(); err != nil {
			return manifest{}, err
		}
		if CheckOneDocument(d.Text) != nil {
			return manifest{}, fmt.Errorf("the document at line %d has text after its first object: put --- between objects", d.Line)
		}
		var m manifest
		err := yaml.Unmarshal(d.Text, &m)
		relays := slices.DeleteFunc(append(m.Items, m), func(m manifest) bool { return m.Kind != "OutboxRelay" })
		if m.Kind != "" && len(relays) == 0 {
			continue // It only refers to an OutboxRelay, as an autoscaler does.
		}
		if err == nil && !bytes.Contains(d.Text, []byte("<<:")) { // An overridden key of a merge is no duplicate.
			_, err = yaml.YAMLToJSONStrict(d.Text)
		}
		if err != nil {
			return m, d.Locate(cmp.Or(CheckSpaces(d.Text), SyntaxError(err)))
		}
		found = append(found, relays...)
	}
	if len(found) == 0 {
		return manifest{}, errors.New("no document has kind: OutboxRelay; pass the whole resource")
	}
	if len(found) > 1 {
		found = slices.DeleteFunc(found, func(m manifest) bool {
			return m.Metadata.Name != fleet.Name || cmp.Or(m.Metadata.Namespace, fleet.Namespace) != fleet.Namespace
		})
	}
	if len(found) != 1 {
		return manifest{}, fmt.Errorf("there are several OutboxRelays, and %d of them are the fleet %q; pass only one", len(found), fleet)
	}
	return found[0], nil
}

func (m manifest) settings() (s Settings, _ error) {
	if err := CheckAPIVersion(m.APIVersion, m.Kind); err != nil {
		return s, err
	}
	if m.Spec == nil {
		return s, errors.New("an OutboxRelay needs a spec")
	}
	s.Version = Version
	for _, path := range operatorFields {
		parent, key, _ := strings.Cut(path, ".")
		nested, _ := m.Spec[parent].(map[string]any)
		delete(nested, key)
		delete(m.Spec, path)
	}
	table, _ := m.Spec["table"].(string)
	s.Table = Table{Schema: "public", Name: table}
	if schema, name, hasSchema := strings.Cut(table, "."); hasSchema {
		s.Table = Table{Schema: schema, Name: name}
	}
	m.Spec["table"] = m.Spec["tableRef"]
	delete(m.Spec, "tableRef")
	data, _ := json.Marshal(m.Spec) // It was decoded from JSON.
	err := decode(data, &s)
	return s, err
}
