package resources

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
	applyappsv1 "k8s.io/client-go/applyconfigurations/apps/v1"
	applycorev1 "k8s.io/client-go/applyconfigurations/core/v1"
	applymetav1 "k8s.io/client-go/applyconfigurations/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	settingsVolume  = "settings"
	databaseVolume  = "database"
	kafkaVolume     = "kafka"
	registryVolume  = "registry"
	collectorVolume = "collector"
	reportPortName  = "report"

	metricsPortName = "metrics"

	// drainSeconds is the time to record outcomes after the last send at shutdown.
	drainSeconds = 15
	// keptReplicaSets matches the number of old settings ConfigMaps.
	keptReplicaSets = KeptSettings - 1
	// memoryTargetPercent sets GOMEMLIMIT below the container's limit, to avoid OOM kills.
	memoryTargetPercent = 90
	goMemoryLimit       = "GOMEMLIMIT"
)

// KeptSettings is the number of settings ConfigMaps kept per fleet, including the current one.
const KeptSettings = 3

// Fleet holds the Deployment's inputs that do not come from the spec.
type Fleet struct {
	// Replicas is always applied. Omitting it would reset the Deployment to the default of 1.
	Replicas int32
	// Image is the relays' image.
	Image string
	// Architecture restricts the nodes if Image supports only one. Empty means any.
	Architecture string
	// PullSecrets are the operator-wide image pull Secrets, which are added to those in the spec.
	PullSecrets []string
	// Settings is the name of the settings ConfigMap.
	Settings string
	// ReplaceAtOnce ends the old relays without waiting for a new one to be ready.
	ReplaceAtOnce bool
}

// Deployment returns the Deployment that runs the relays.
func Deployment(relay *v1beta1.OutboxRelay, fleet Fleet) *applyappsv1.DeploymentApplyConfiguration {
	podLabels := labels.Merge(childLabels(relay), labels.Set{LabelResource: string(relay.UID), labelRevision: revision(relay, fleet)})
	return applyappsv1.Deployment(Name(relay), relay.Namespace).
		WithLabels(withCommonLabels(relay, childLabels(relay))).
		WithAnnotations(commonAnnotations(relay)).
		WithOwnerReferences(ownerReference(relay)).
		WithSpec(applyappsv1.DeploymentSpec().
			WithReplicas(fleet.Replicas).
			WithRevisionHistoryLimit(keptReplicaSets).
			WithSelector(applymetav1.LabelSelector().WithMatchLabels(Selector(relay))).
			WithStrategy(rollout(fleet)).
			WithTemplate(podTemplate(relay, podLabels).WithSpec(pod(relay, fleet))))
}

// rollout returns the Deployment's update strategy. It normally keeps old relays until new ones are
// ready, so a bad configuration stops the rollout but not publishing.
func rollout(fleet Fleet) *applyappsv1.DeploymentStrategyApplyConfiguration {
	unavailable := intstr.FromInt32(0)
	if fleet.ReplaceAtOnce {
		unavailable = intstr.FromString("100%")
	}
	return applyappsv1.DeploymentStrategy().
		WithType(appsv1.RollingUpdateDeploymentStrategyType).
		WithRollingUpdate(applyappsv1.RollingUpdateDeployment().
			WithMaxUnavailable(unavailable).
			WithMaxSurge(intstr.FromString("25%")))
}

func pod(relay *v1beta1.OutboxRelay, fleet Fleet) *applycorev1.PodSpecApplyConfiguration {
	spec := applycorev1.PodSpec().
		WithServiceAccountName(Name(relay)).
		WithAutomountServiceAccountToken(false).
		WithEnableServiceLinks(false).
		WithTerminationGracePeriodSeconds(int64(relay.Spec.EffectiveLeaseDurationSeconds()) + drainSeconds).
		WithSecurityContext(applycorev1.PodSecurityContext().
			WithRunAsNonRoot(true).
			WithSeccompProfile(applycorev1.SeccompProfile().WithType(corev1.SeccompProfileTypeRuntimeDefault))).
		WithContainers(container(relay, fleet)).
		WithVolumes(volumes(relay, fleet)...)
	for _, name := range pullSecrets(relay, fleet) {
		spec.WithImagePullSecrets(applycorev1.LocalObjectReference().WithName(name))
	}
	addScheduling(spec, relay, fleet)
	return spec
}

// pullSecrets merges the image pull Secrets of the spec and the installation. It names each Secret
// once: server-side apply refuses duplicates.
func pullSecrets(relay *v1beta1.OutboxRelay, fleet Fleet) (names []string) {
	for _, secret := range relay.Spec.Pod.ImagePullSecrets {
		names = append(names, secret.Name)
	}
	for _, name := range fleet.PullSecrets {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func container(relay *v1beta1.OutboxRelay, fleet Fleet) *applycorev1.ContainerApplyConfiguration {
	requests, limits := withDefaults(relay.Spec.Pod.Resources)
	return applycorev1.Container().
		WithName(ContainerName).
		WithImage(fleet.Image).
		WithArgs(arguments(relay)...).
		WithEnv(environment(limits, &relay.Spec)...).
		WithPorts(
			applycorev1.ContainerPort().
				WithName(reportPortName).WithContainerPort(ReportPort).WithProtocol(corev1.ProtocolTCP),
			applycorev1.ContainerPort().
				WithName(metricsPortName).WithContainerPort(MetricsPort).WithProtocol(corev1.ProtocolTCP)).
		WithResources(applycorev1.ResourceRequirements().WithRequests(requests).WithLimits(limits)).
		WithSecurityContext(applycorev1.SecurityContext().
			WithAllowPrivilegeEscalation(false).
			WithReadOnlyRootFilesystem(true).
			WithCapabilities(applycorev1.Capabilities().WithDrop("ALL"))).
		WithLivenessProbe(probe("/livez").WithPeriodSeconds(10).WithFailureThreshold(3)).
		WithReadinessProbe(probe("/readyz").WithPeriodSeconds(2).WithFailureThreshold(3)).
		WithVolumeMounts(mounts(relay)...)
}

// arguments returns the relay's command line. It sets the shutdown grace to the lease, so SIGTERM
// does not shorten a send.
func arguments(relay *v1beta1.OutboxRelay) []string {
	args := []string{
		"relay",
		"--config=" + settingsDirectory + "/" + SettingsKey,
		"--grace=" + strconv.Itoa(int(relay.Spec.EffectiveLeaseDurationSeconds())) + "s",
	}
	if relay.Spec.LogLevel == v1beta1.LogDebug {
		args = append(args, "--verbose")
	}
	return args
}

func environment(limits corev1.ResourceList, spec *v1beta1.OutboxRelaySpec) []*applycorev1.EnvVarApplyConfiguration {
	extra := spec.Pod.Env
	env := []*applycorev1.EnvVarApplyConfiguration{
		fromPod("POD_NAME", "metadata.name"),
		fromPod("POD_UID", "metadata.uid"),
		fromPod(settings.NamespaceVariable, "metadata.namespace"),
	}
	setsMemoryLimit := func(v v1beta1.EnvironmentVariable) bool { return v.Name == goMemoryLimit }
	// A zero limit means unlimited to Kubernetes, but GOMEMLIMIT=0 would make Go collect constantly.
	if memory := limits[corev1.ResourceMemory]; !memory.IsZero() && !slices.ContainsFunc(extra, setsMemoryLimit) {
		target := memory.Value() / 100 * memoryTargetPercent
		env = append(env, applycorev1.EnvVar().WithName(goMemoryLimit).WithValue(strconv.FormatInt(target, 10)))
	}
	for _, v := range extra {
		env = append(env, applycorev1.EnvVar().WithName(v.Name).WithValue(v.Value))
	}
	return env
}

func fromPod(name, path string) *applycorev1.EnvVarApplyConfiguration {
	return applycorev1.EnvVar().WithName(name).WithValueFrom(applycorev1.EnvVarSource().
		WithFieldRef(applycorev1.ObjectFieldSelector().WithAPIVersion("v1").WithFieldPath(path)))
}

func probe(path string) *applycorev1.ProbeApplyConfiguration {
	return applycorev1.Probe().
		WithHTTPGet(applycorev1.HTTPGetAction().WithPath(path).WithPort(intstr.FromString(reportPortName))).
		WithTimeoutSeconds(2)
}

// withDefaults returns the container's requests and limits. It adds a default only where it cannot
// conflict with the user's request or limit.
func withDefaults(r v1beta1.Resources) (requests, limits corev1.ResourceList) {
	requests, limits = maps.Clone(r.Requests), maps.Clone(r.Limits)
	if requests == nil {
		requests = corev1.ResourceList{}
	}
	if limits == nil {
		limits = corev1.ResourceList{}
	}
	setUnless(requests, limits, corev1.ResourceCPU, "100m")
	setUnless(requests, limits, corev1.ResourceMemory, "128Mi")
	if r.Limits == nil {
		setUnless(limits, r.Requests, corev1.ResourceMemory, "512Mi")
	}
	return requests, limits
}

func setUnless(list, other corev1.ResourceList, name corev1.ResourceName, value string) {
	_, here := list[name]
	_, there := other[name]
	if !here && !there {
		list[name] = resource.MustParse(value)
	}
}

// labelRevision identifies a version of the pod template. It lets a rollout spread the new pods
// without counting the old ones. matchLabelKeys would too, but the API server copies its keys into
// a pod's selector and then refuses to restore that pod.
const labelRevision = "outbox.relayfleet.io/revision"

func revision(relay *v1beta1.OutboxRelay, fleet Fleet) string {
	parts := []any{fleet.Image, fleet.Settings, PodOverrides(&relay.Spec)}
	if relay.Spec.LogLevel == v1beta1.LogDebug { // Hashing the default too would replace existing pods.
		parts = append(parts, relay.Spec.LogLevel)
	}
	if relay.Spec.ServiceAccount != nil { // Only a new pod gets a changed role.
		parts = append(parts, relay.Spec.ServiceAccount)
	}
	data, _ := json.Marshal(parts) // API types always encode.
	return settings.Hash(data)
}

func addScheduling(spec *applycorev1.PodSpecApplyConfiguration, relay *v1beta1.OutboxRelay, fleet Fleet) {
	peers := labels.Merge(Selector(relay), labels.Set{labelRevision: revision(relay, fleet)})
	for _, topology := range []string{corev1.LabelTopologyZone, corev1.LabelHostname} {
		spec.WithTopologySpreadConstraints(applycorev1.TopologySpreadConstraint().
			WithMaxSkew(1).
			WithTopologyKey(topology).
			WithWhenUnsatisfiable(corev1.ScheduleAnyway).
			WithLabelSelector(applymetav1.LabelSelector().WithMatchLabels(peers)))
	}
	wanted := relay.Spec.Pod.Scheduling
	platform := labels.Set{corev1.LabelOSStable: string(corev1.Linux)}
	if fleet.Architecture != "" {
		platform[corev1.LabelArchStable] = fleet.Architecture
	}
	spec.WithNodeSelector(labels.Merge(platform, stringMap(wanted.NodeSelector)))
	if wanted.PriorityClassName != "" {
		spec.WithPriorityClassName(wanted.PriorityClassName)
	}
	for _, t := range wanted.Tolerations {
		spec.WithTolerations(toleration(t))
	}
}

func toleration(t v1beta1.Toleration) *applycorev1.TolerationApplyConfiguration {
	result := applycorev1.Toleration()
	if t.Key != "" {
		result.WithKey(t.Key)
	}
	if t.Operator != "" {
		result.WithOperator(corev1.TolerationOperator(t.Operator))
	}
	if t.Value != "" {
		result.WithValue(string(t.Value))
	}
	if t.Effect != "" {
		result.WithEffect(corev1.TaintEffect(t.Effect))
	}
	if t.TolerationSeconds != nil {
		result.WithTolerationSeconds(*t.TolerationSeconds)
	}
	return result
}
