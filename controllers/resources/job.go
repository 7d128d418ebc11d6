package resources

import (
	"cmp"
	"encoding/hex"
	"slices"
	"strconv"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	applybatchv1 "k8s.io/client-go/applyconfigurations/batch/v1"
	applycorev1 "k8s.io/client-go/applyconfigurations/core/v1"
	applymetav1 "k8s.io/client-go/applyconfigurations/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	// AnnotationGeneration is the generation of the OutboxReplay that a Job was made
	// from.
	AnnotationGeneration = "outbox.relayfleet.io/generation"

	// ReplayContainer is the replay's container in its pod.
	ReplayContainer = "replay"

	replaySuffix = "-replay"
	dryRunSuffix = "-dry-run"

	terminationLog = "/dev/termination-log"

	defaultReplayDeadlineSeconds = 86400
	// jobGraceSeconds is the time to finish the current batch at shutdown.
	jobGraceSeconds = 30
	// replayRetries is the Job's backoff limit. It is low because a replay waits out database outages
	// without exiting. SIGTERM does not count as a failure.
	replayRetries = 4

	// The exit codes of `relayfleet replay` after SIGTERM and after a permanent error.
	exitInterrupted = 143
	exitRefused     = 1
)

// ReplayName is the name of a replay's Job. The dry run and the execution are separate Jobs.
func ReplayName(replay *v1beta1.OutboxReplay) string {
	if replay.Spec.Execute {
		return replay.Name + replaySuffix
	}
	return replay.Name + dryRunSuffix
}

// ReplayNames are the names of both Jobs that a replay can have.
func ReplayNames(replay *v1beta1.OutboxReplay) []string {
	return []string{replay.Name + dryRunSuffix, replay.Name + replaySuffix}
}

// ReplaySettingsPrefix is the name of a replay's ConfigMaps without the hash.
func ReplaySettingsPrefix(replay *v1beta1.OutboxReplay) string {
	return replay.Name + replaySuffix + "-"
}

// ReplayRequest is the hash that identifies a replay in the audit table.
func ReplayRequest(replay *v1beta1.OutboxReplay) string {
	return hex.EncodeToString(requestOf(replay).Request(settings.Fleet{Namespace: replay.Namespace, Name: replay.Spec.Relay.Name}))
}

// ReplayDeadlineSeconds is how long the Job may run.
func ReplayDeadlineSeconds(replay *v1beta1.OutboxReplay) int64 {
	return cmp.Or(replay.Spec.ActiveDeadlineSeconds, defaultReplayDeadlineSeconds)
}

// RecordsFailed reports whether the fleet's mapping has a FAILED status.
func RecordsFailed(relay *v1beta1.OutboxRelay) bool {
	s, err := settingsOf(relay)
	return err == nil && s.RecordsFailed()
}

// RepublishLimit returns a warning that events cannot be republished once retention has deleted
// their rows. It is empty if the fleet keeps all published rows.
func RepublishLimit(relay *v1beta1.OutboxRelay) string {
	s, err := settingsOf(relay)
	if err != nil {
		return ""
	}
	return s.RepublishLimit()
}

// RenderReplay renders and validates a replay's settings file: the fleet's settings plus the
// request.
func RenderReplay(relay *v1beta1.OutboxRelay, replay *v1beta1.OutboxReplay) (Settings, error) {
	s, err := settingsOf(relay)
	if err != nil {
		return Settings{}, err
	}
	content, err := settings.RenderReplay(s, requestOf(replay))
	if err != nil {
		return Settings{}, err
	}
	if _, _, err := settings.ParseReplay(content); err != nil {
		return Settings{}, err
	}
	hash := settings.Hash(content)
	return Settings{Name: ReplaySettingsPrefix(replay) + hash, Hash: hash, Content: content}, nil
}

func requestOf(replay *v1beta1.OutboxReplay) settings.Replay {
	spec := &replay.Spec
	return settings.Replay{
		Name: replay.Name, UID: string(replay.UID),
		Selection: settings.ReplaySelection{
			Since: spec.Selection.Since.UTC(), FailedBefore: spec.Selection.End().UTC(),
			Topics: spec.Selection.Topics, IDs: spec.Selection.IDs, Keys: spec.Selection.Keys,
			ErrorPattern: spec.Selection.ErrorPattern, Limit: spec.Selection.Limit,
		},
		Execute: spec.Execute, Republish: spec.Republish, Discard: spec.Discard, MarkFailed: spec.MarkFailed,
		Reason: spec.Reason, RequestedBy: spec.RequestedBy, RowsPerSecond: int(spec.RowsPerSecond),
	}
}

// ReplayConfigMap holds the settings of a replay; see ConfigMap.
func ReplayConfigMap(relay *v1beta1.OutboxRelay, replay *v1beta1.OutboxReplay, s Settings) *applycorev1.ConfigMapApplyConfiguration {
	return applycorev1.ConfigMap(s.Name, replay.Namespace).
		WithLabels(withCommonLabels(relay, replayLabels(replay))).
		WithAnnotations(commonAnnotations(relay)).
		WithOwnerReferences(replayOwner(replay)).
		WithImmutable(true).
		WithData(map[string]string{SettingsKey: string(s.Content)})
}

// ReplayJob runs a replay with the fleet's image and database credentials. Its pods never overlap.
// Eviction and suspension do not count as failures.
func ReplayJob(relay *v1beta1.OutboxRelay, replay *v1beta1.OutboxReplay, fleet Fleet) *applybatchv1.JobApplyConfiguration {
	onExit := func(action batchv1.PodFailurePolicyAction, status int32) *applybatchv1.PodFailurePolicyRuleApplyConfiguration {
		return applybatchv1.PodFailurePolicyRule().WithAction(action).WithOnExitCodes(
			applybatchv1.PodFailurePolicyOnExitCodesRequirement().WithContainerName(ReplayContainer).
				WithOperator(batchv1.PodFailurePolicyOnExitCodesOpIn).WithValues(status))
	}
	return applybatchv1.Job(ReplayName(replay), replay.Namespace).
		WithLabels(withCommonLabels(relay, replayLabels(replay))).
		WithAnnotations(commonAnnotations(relay)).
		WithAnnotations(map[string]string{AnnotationGeneration: strconv.FormatInt(replay.Generation, 10)}).
		WithOwnerReferences(replayOwner(replay)).
		WithSpec(applybatchv1.JobSpec().
			WithSuspend(false).
			WithActiveDeadlineSeconds(ReplayDeadlineSeconds(replay)).
			WithBackoffLimit(replayRetries).
			WithPodReplacementPolicy(batchv1.Failed).
			WithPodFailurePolicy(applybatchv1.PodFailurePolicy().WithRules(
				applybatchv1.PodFailurePolicyRule().WithAction(batchv1.PodFailurePolicyActionIgnore).WithOnPodConditions(
					applybatchv1.PodFailurePolicyOnPodConditionsPattern().
						WithType(corev1.DisruptionTarget).WithStatus(corev1.ConditionTrue)),
				onExit(batchv1.PodFailurePolicyActionIgnore, exitInterrupted),
				onExit(batchv1.PodFailurePolicyActionFailJob, exitRefused))).
			WithTemplate(podTemplate(relay, labels.Merge(replayLabels(replay), labels.Set{LabelResource: string(replay.UID)})).
				WithSpec(replayPod(relay, fleet))))
}

// replayPod returns the pod of a replay's Job, which has no Kafka credentials.
func replayPod(relay *v1beta1.OutboxRelay, fleet Fleet) *applycorev1.PodSpecApplyConfiguration {
	spec := jobPod(relay, fleet, ReplayContainer)
	removeVolume(spec, kafkaVolume)
	return spec
}

// jobPod adapts the relay pod to run one subcommand in a Job, and names the container after it. It
// drops the metrics port, the probes, the topology spread, and the credentials for the schema
// registry and the trace collector.
func jobPod(relay *v1beta1.OutboxRelay, fleet Fleet, command string) *applycorev1.PodSpecApplyConfiguration {
	spec := pod(relay, fleet).WithRestartPolicy(corev1.RestartPolicyNever).WithTerminationGracePeriodSeconds(jobGraceSeconds)
	spec.TopologySpreadConstraints = nil
	removeVolume(spec, registryVolume)
	removeVolume(spec, collectorVolume)
	c := &spec.Containers[0]
	c.Ports = slices.DeleteFunc(c.Ports, func(p applycorev1.ContainerPortApplyConfiguration) bool { return *p.Name != reportPortName })
	c.LivenessProbe, c.ReadinessProbe = nil, nil
	c.Args = []string{command, "--config=" + settingsDirectory + "/" + SettingsKey, "--result=" + terminationLog}
	c.WithName(command).WithTerminationMessagePath(terminationLog)
	return spec
}

func removeVolume(spec *applycorev1.PodSpecApplyConfiguration, name string) {
	spec.Volumes = slices.DeleteFunc(spec.Volumes, func(v applycorev1.VolumeApplyConfiguration) bool { return *v.Name == name })
	c := &spec.Containers[0]
	c.VolumeMounts = slices.DeleteFunc(c.VolumeMounts, func(m applycorev1.VolumeMountApplyConfiguration) bool { return *m.Name == name })
}

// replayLabels returns the labels of a replay's children. They differ from relay labels only in the
// component, so the fleet's NetworkPolicy selects the pod and its Deployment does not.
func replayLabels(replay *v1beta1.OutboxReplay) labels.Set {
	return labels.Set{
		labelName: "relayfleet", labelInstance: replay.Spec.Relay.Name, labelComponent: ComponentReplay,
		labelPartOf: "relayfleet", LabelManagedBy: FieldOwner,
	}
}

func replayOwner(replay *v1beta1.OutboxReplay) *applymetav1.OwnerReferenceApplyConfiguration {
	return applymetav1.OwnerReference().
		WithAPIVersion(v1beta1.SchemeGroupVersion.String()).
		WithKind("OutboxReplay").
		WithName(replay.Name).
		WithUID(replay.UID).
		WithController(true).
		WithBlockOwnerDeletion(true)
}
