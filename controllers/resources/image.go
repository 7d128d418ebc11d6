package resources

import (
	"cmp"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// Image is the installation's image for relays, and what a pod needs to run it.
type Image struct {
	Name string
	// Architecture is the CPU architecture in the node selector of the manager's pod. Empty means any.
	Architecture string
	PullSecrets  []string
}

// Fleet returns the image, pull Secrets and settings for a resource's pods. If spec.image names
// another image, its CPU architecture is unknown, so the pods are not restricted to one.
func (i Image) Fleet(relay *v1beta1.OutboxRelay, rendered Settings) Fleet {
	fleet := Fleet{Image: cmp.Or(relay.Spec.Image, i.Name), PullSecrets: i.PullSecrets, Settings: rendered.Name}
	if fleet.Image == i.Name {
		fleet.Architecture = i.Architecture
	}
	return fleet
}

// AnnotationTemplate holds the hash of the pod template that the operator wanted for a Deployment
// or Job.
const AnnotationTemplate = "outbox.relayfleet.io/made-from-template"
