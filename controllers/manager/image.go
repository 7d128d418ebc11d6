package manager

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/controllers/resources"
)

// managerContainer is the container's name in config/install.
const managerContainer = "manager"

func findRelayImage(ctx context.Context, reader client.Reader, o Options) (image resources.Image, err error) {
	for _, name := range o.RelayPullSecrets {
		if len(validation.IsDNS1123Subdomain(name)) > 0 {
			return image, fmt.Errorf("--relay-image-pull-secrets has %q: "+
				"write names of Secrets, without a namespace, separated by commas", name)
		}
	}
	image.Name = o.RelayImage
	if image.Name == "" {
		image, err = ownImage(ctx, reader, o.Pod)
	}
	image.PullSecrets = o.RelayPullSecrets
	return image, err
}

// ownImage reads the image of the manager's pod, which is the default for relays.
func ownImage(ctx context.Context, reader client.Reader, pod client.ObjectKey) (resources.Image, error) {
	if pod.Name == "" || pod.Namespace == "" {
		return resources.Image{}, fmt.Errorf("the relays' image is unknown: " +
			"set POD_NAME and POD_NAMESPACE of the manager's pod, or --relay-image")
	}
	var own corev1.Pod
	if err := reader.Get(ctx, pod, &own); err != nil {
		return resources.Image{}, fmt.Errorf("read the manager's own pod: %w", err)
	}
	for _, c := range own.Spec.Containers {
		if c.Name == managerContainer {
			return resources.Image{Name: c.Image, Architecture: own.Spec.NodeSelector[corev1.LabelArchStable]}, nil
		}
	}
	return resources.Image{}, fmt.Errorf("pod %s has no container %q to take the relays' image from", pod, managerContainer)
}
