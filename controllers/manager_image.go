package controllers

import (
	"cmp"
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// managerContainer is the container's name in config/install.
const managerContainer = "manager"

// relayImage is the installation's image for relays, and what a pod needs to run it.
type relayImage struct {
	name string
	// architecture is the one that the manager's pod selects; empty: any.
	architecture string
	pullSecrets  []string
}

func findRelayImage(ctx context.Context, reader client.Reader, o Options) (image relayImage, err error) {
	for _, name := range o.RelayPullSecrets {
		if len(validation.IsDNS1123Subdomain(name)) > 0 {
			return image, fmt.Errorf("--relay-image-pull-secrets has %q: write names of Secrets, without a namespace, separated by commas", name)
		}
	}
	if image.name = o.RelayImage; image.name == "" {
		image, err = ownImage(ctx, reader, o.Pod)
	}
	image.pullSecrets = o.RelayPullSecrets
	return image, err
}

// fleet chooses image and settings for a resource's pods. The architecture of a pinned image is unknown.
func (i relayImage) fleet(relay *v1alpha1.OutboxRelay, rendered resources.Settings) resources.Fleet {
	fleet := resources.Fleet{Image: cmp.Or(relay.Spec.Image, i.name), PullSecrets: i.pullSecrets, Settings: rendered.Name}
	if fleet.Image == i.name {
		fleet.Architecture = i.architecture
	}
	return fleet
}

// ownImage reads the image of the manager's pod, which is the default for relays.
func ownImage(ctx context.Context, reader client.Reader, pod client.ObjectKey) (relayImage, error) {
	if pod.Name == "" || pod.Namespace == "" {
		return relayImage{}, fmt.Errorf("the relays' image is unknown: set POD_NAME and POD_NAMESPACE of the manager's pod, or --relay-image")
	}
	var own corev1.Pod
	if err := reader.Get(ctx, pod, &own); err != nil {
		return relayImage{}, fmt.Errorf("read the manager's own pod: %w", err)
	}
	for _, c := range own.Spec.Containers {
		if c.Name == managerContainer {
			return relayImage{name: c.Image, architecture: own.Spec.NodeSelector[corev1.LabelArchStable]}, nil
		}
	}
	return relayImage{}, fmt.Errorf("pod %s has no container %q to take the relays' image from", pod, managerContainer)
}
