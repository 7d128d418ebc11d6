// Package decoding keeps one undecodable OutboxRelay or OutboxReplay from failing the list or
// watch that contains it. The cache gets a placeholder without a spec instead.
package decoding

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// problemKey is the annotation in which a placeholder carries the decoding error. The API server
// refuses this annotation name, so no user can set it.
const problemKey = "decoding problem"

// longExponent matches quantities such as 1e-100000000, which take minutes to parse.
var longExponent = regexp.MustCompile(`[eE][-+]?\d{4}`)

// Problem says why the stored object cannot be decoded. It is empty unless object is a placeholder.
func Problem(object metav1.Object) string { return object.GetAnnotations()[problemKey] }

// envelope is the part of an object that the API server itself keeps well-formed.
type envelope struct {
	metav1.PartialObjectMetadata `json:",inline"`

	Status json.RawMessage `json:"status,omitempty"`
}

// decodable returns the object unchanged if it can be decoded. Otherwise it returns a placeholder
// without a spec, which keeps the metadata and, if possible, the status.
func decodable(object json.RawMessage) (json.RawMessage, error) {
	var placeholder envelope
	if err := json.Unmarshal(object, &placeholder); err != nil {
		return nil, err
	}
	problem := check(placeholder.Kind, object)
	if problem == nil {
		return object, nil
	}
	placeholder.Annotations = map[string]string{problemKey: describe(problem)}
	if data, err := json.Marshal(placeholder); err != nil || check(placeholder.Kind, data) == nil {
		return data, err
	}
	placeholder.Status = nil
	return json.Marshal(placeholder)
}

func check(kind string, object []byte) error {
	switch kind {
	case "OutboxRelay":
		if err := checkQuantities(object); err != nil {
			return err
		}
		return json.Unmarshal(object, &v1beta1.OutboxRelay{})
	case "OutboxReplay":
		return json.Unmarshal(object, &v1beta1.OutboxReplay{})
	default:
		return nil
	}
}

// checkQuantities validates the pod's resource requests and limits. Its error names the field,
// which the error of the quantity parser does not.
func checkQuantities(object []byte) error {
	var relay struct {
		Spec struct {
			Pod struct {
				Resources struct{ Requests, Limits map[string]json.RawMessage }
			}
		}
	}
	_ = json.Unmarshal(object, &relay) // The full decoding reports a wrong shape.
	lists := relay.Spec.Pod.Resources
	return cmp.Or(checkResourceList("requests", lists.Requests), checkResourceList("limits", lists.Limits))
}

func checkResourceList(field string, list map[string]json.RawMessage) error {
	for _, name := range slices.Sorted(maps.Keys(list)) {
		if longExponent.Match(list[name]) || new(resource.Quantity).UnmarshalJSON(list[name]) != nil {
			return fmt.Errorf("spec.pod.resources.%s.%s must be a quantity such as 500m, 2 or 1Gi", field, name)
		}
	}
	return nil
}

func describe(err error) string {
	if mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Sprintf("%s cannot hold the stored %s", mismatch.Field, mismatch.Value)
	}
	if invalid, ok := errors.AsType[*time.ParseError](err); ok {
		return fmt.Sprintf("%.40q must be a time such as 2026-12-01T10:00:00Z", invalid.Value)
	}
	return err.Error()
}
