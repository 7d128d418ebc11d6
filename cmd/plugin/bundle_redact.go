package plugin

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

const redacted = "REDACTED"

// These are the only fields of containers and volumes that the archive keeps. Admission webhooks
// may put secrets into any other, such as args or a probe's headers.
var (
	safeContainerFields = []string{
		"name", "image", "imagePullPolicy", "env", "ports", "resources", "restartPolicy", "securityContext", "volumeMounts",
	}
	safeVolumeFields = []string{"name", "configMap", "secret", "projected", "emptyDir"}
)

var safeVariables = []string{"GOGC", "GOMAXPROCS", "GOMEMLIMIT", "GOTRACEBACK", "TZ"}

func isOwnContainer(name string) bool {
	own := []string{resources.ContainerName, resources.ReplayContainer, resources.ProvisionContainer, managerContainer}
	return slices.Contains(own, name)
}

// redact removes possible secrets from an unstructured object, in place. It matches field names at
// any depth, so it treats pods, pod templates and a fleet's spec.pod alike.
func redact(node any) {
	for _, element := range objectsIn(node) {
		redact(element)
	}
	fields, _ := node.(map[string]any)
	delete(fields, "managedFields")
	for name, value := range fields {
		switch name {
		case "annotations":
			redactAnnotations(value)
		case "env":
			redactEnvironment(value)
		case "containers", "initContainers", "ephemeralContainers":
			keepFields(value, safeContainerFields)
		case "volumes":
			keepFields(value, safeVolumeFields)
		}
		redact(value)
	}
}

func objectsIn(list any) (objects []map[string]any) {
	elements, _ := list.([]any)
	for _, element := range elements {
		if object, ok := element.(map[string]any); ok {
			objects = append(objects, object)
		}
	}
	return objects
}

func keepFields(list any, names []string) {
	for _, object := range objectsIn(list) {
		maps.DeleteFunc(object, func(name string, _ any) bool { return !slices.Contains(names, name) })
	}
}

// redactAnnotations hides the values of all annotations except Relayfleet's and the Deployment
// controller's. kubectl and other tools copy whole objects into annotations.
func redactAnnotations(node any) {
	annotations, _ := node.(map[string]any)
	for name := range annotations {
		if prefix, _, _ := strings.Cut(name, "/"); prefix != v1beta1.GroupVersion.Group && prefix != "deployment.kubernetes.io" {
			annotations[name] = redacted
		}
	}
}

// redactEnvironment hides the values of all variables except those that spec.pod.env allows. A
// webhook may add others, also to the relay's container.
func redactEnvironment(list any) {
	for _, variable := range objectsIn(list) {
		if name, _ := variable["name"].(string); variable["value"] != nil && !slices.Contains(safeVariables, name) {
			variable["value"] = redacted
		}
	}
}

// redactReplay removes everything that can name an event. The lists keep their lengths.
func redactReplay(replay *v1beta1.OutboxReplay) {
	selection := &replay.Spec.Selection
	for _, list := range [][]string{selection.Keys, selection.IDs, replay.Status.Sample} {
		for i := range list {
			list[i] = redacted
		}
	}
	if selection.ErrorPattern != "" {
		selection.ErrorPattern = redacted
	}
	replay.Spec.Reason = redacted
}

// redactPodStatus hides the termination messages of all containers but the relay. A replay's
// message lists row ids, and a sidecar's may contain its log.
func redactPodStatus(pod *corev1.PodStatus) {
	for _, status := range slices.Concat(pod.ContainerStatuses, pod.InitContainerStatuses, pod.EphemeralContainerStatuses) {
		for _, state := range []corev1.ContainerState{status.State, status.LastTerminationState} {
			if state.Terminated != nil && state.Terminated.Message != "" && status.Name != resources.ContainerName {
				state.Terminated.Message = redacted
			}
		}
	}
}

// redactEvent removes messages about sidecars, which quote the commands and output of hooks and
// probes.
func redactEvent(event *corev1.Event) {
	if _, container, ok := strings.Cut(event.InvolvedObject.FieldPath, "{"); ok && !isOwnContainer(strings.TrimSuffix(container, "}")) {
		event.Message = redacted
	}
}
