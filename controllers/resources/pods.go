package resources

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// Configuration identifies what a relay pod, or a template for one, was given to run with. It adds
// the sources of credentials to the revision label, which cannot include them without replacing
// every existing pod. It is empty without that label.
func Configuration(labels map[string]string, pod *corev1.PodSpec) string {
	if labels[labelRevision] == "" {
		return ""
	}
	sources := map[string][]corev1.VolumeProjection{}
	for _, volume := range CredentialVolumesOf(pod) {
		sources[volume.Name] = volume.Projected.Sources
	}
	data, _ := json.Marshal(sources) // API types always encode.
	return labels[labelRevision] + "-" + settings.Hash(data)
}

// CredentialVolumesOf returns the volumes with a relay's credentials, without any that an admission
// webhook has added.
func CredentialVolumesOf(pod *corev1.PodSpec) (own []corev1.Volume) {
	for _, volume := range pod.Volumes {
		if volume.Projected != nil && slices.Contains([]string{databaseVolume, kafkaVolume, registryVolume, collectorVolume}, volume.Name) {
			own = append(own, volume)
		}
	}
	return own
}

// ExecCommand returns a command, in backticks, that runs relayfleet with a relay's settings and
// credentials. It names a pod, because for a Deployment kubectl prefers the oldest pod, which
// during a rollout has the previous configuration. It names the container, because a service mesh
// may put its proxy first.
func ExecCommand(namespace, pod, arguments string) string {
	return fmt.Sprintf("`kubectl exec -n %s %s -c %s -- /relayfleet %s --config %s/%s`",
		namespace, pod, ContainerName, arguments, settingsDirectory, SettingsKey)
}

// ProvisionLogCommand returns a command, in backticks, that prints the log of the provision Job.
func ProvisionLogCommand(namespace, job string) string {
	return logCommand(namespace, job, ProvisionContainer)
}

// ReplayLogCommand is like ProvisionLogCommand, for the Job of a replay.
func ReplayLogCommand(namespace, job string) string {
	return logCommand(namespace, job, ReplayContainer)
}

func logCommand(namespace, job, container string) string {
	return fmt.Sprintf("`kubectl logs -n %s job/%s -c %s`", namespace, job, container)
}

var execCommand = regexp.MustCompile("`kubectl exec -n [a-z0-9-]+ [a-z0-9][a-z0-9.-]* -c " + ContainerName +
	" -- /relayfleet schema (check|suggest) [\\w ./=-]+`")

// FindExecCommand returns the ExecCommand for schema check or schema suggest in a condition's
// message, or "". The result contains nothing that a shell would interpret.
func FindExecCommand(message string) string { return execCommand.FindString(message) }
