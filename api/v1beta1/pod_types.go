package v1beta1

import corev1 "k8s.io/api/core/v1"

// PodOverrides overrides parts of the relay pods. It is not a full template, so a pod
// mounts only the Secrets and ConfigMaps that the spec names.
type PodOverrides struct {
	// resources are the relay container's requests and limits, in quantities such as 500m,
	// 0.5, 2 or 1Gi.
	// +optional
	Resources Resources `json:"resources,omitzero"`

	// labels are added to the pods. The prefixes app.kubernetes.io/ and relayfleet.io/ are
	// reserved, as is pod-template-hash.
	// +kubebuilder:validation:MaxProperties=20
	// +kubebuilder:validation:XValidation:rule="self.all(k, k.matches('^([a-z0-9]([-a-z0-9.]{0,250}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))",message="write labels as name or prefix/name: letters, digits, '-', '_' and '.'"
	// +kubebuilder:validation:XValidation:rule="self.all(k, !k.startsWith('app.kubernetes.io/') && !k.contains('relayfleet.io/') && k != 'pod-template-hash')",message="labels of app.kubernetes.io/, relayfleet.io/ and pod-template-hash are reserved for selecting relays: choose other names"
	// +optional
	Labels map[string]LabelValue `json:"labels,omitempty"`

	// annotations are added to the pods. The prefix relayfleet.io/ is reserved, and AppArmor and
	// seccomp annotations are not allowed.
	// +kubebuilder:validation:MaxProperties=20
	// +kubebuilder:validation:XValidation:rule="self.all(k, k.matches('^([a-z0-9]([-a-z0-9.]{0,250}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))",message="write annotations as name or prefix/name: letters, digits, '-', '_' and '.'"
	// +kubebuilder:validation:XValidation:rule="self.all(k, !k.contains('relayfleet.io/'))",message="annotations of relayfleet.io/ are reserved for the operator: choose other names"
	// +kubebuilder:validation:XValidation:rule="self.all(k, !k.contains('apparmor.security.') && !k.contains('seccomp.security.'))",message="relays run with the container runtime's own AppArmor and seccomp profiles: leave these annotations out"
	// +optional
	Annotations map[string]AnnotationValue `json:"annotations,omitempty"`

	// env adds environment variables to the relay container. Only variables that cannot
	// redirect its connections are allowed.
	// +kubebuilder:validation:MaxItems=10
	// +listType=map
	// +listMapKey=name
	// +optional
	Env []EnvironmentVariable `json:"env,omitempty"`

	// imagePullSecrets are used to pull the image, in addition to the installation's pull
	// secrets.
	// +kubebuilder:validation:MaxItems=5
	// +listType=map
	// +listMapKey=name
	// +optional
	ImagePullSecrets []ObjectReference `json:"imagePullSecrets,omitempty"`

	// scheduling restricts the nodes that run the pods. Pods are spread over zones and
	// nodes where possible. Default: any Linux node.
	// +optional
	Scheduling Scheduling `json:"scheduling,omitzero"`
}

// LabelValue is the value of a label.
//
// +kubebuilder:validation:MaxLength=63
// +kubebuilder:validation:XValidation:rule="self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')",message="write the value of a label: letters, digits, '-', '_' and '.'"
type LabelValue string

// AnnotationValue is the value of an annotation.
//
// +kubebuilder:validation:MaxLength=4096
type AnnotationValue string

// EnvironmentVariable is a variable of the relay container.
type EnvironmentVariable struct {
	// name is the variable's name.
	// +kubebuilder:validation:Enum=GOGC;GOMAXPROCS;GOMEMLIMIT;GOTRACEBACK;TZ
	// +required
	Name string `json:"name,omitempty"`

	// value is the variable's value.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=100
	// +required
	Value string `json:"value,omitempty"`
}

// ObjectReference names an object of the same namespace.
type ObjectReference struct {
	// name is the object's name.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')",message="write the name of an object in this namespace: lower case letters, digits, '-' and '.'"
	// +required
	Name string `json:"name,omitempty"`
}

// Scheduling restricts the nodes that run the pods.
type Scheduling struct {
	// nodeSelector lists required node labels, in addition to kubernetes.io/os: linux.
	// +kubebuilder:validation:MaxProperties=20
	// +optional
	NodeSelector map[string]LabelValue `json:"nodeSelector,omitempty"`

	// tolerations are the pods' tolerations.
	// +kubebuilder:validation:MaxItems=20
	// +listType=atomic
	// +optional
	Tolerations []Toleration `json:"tolerations,omitempty"`

	// priorityClassName is the pods' PriorityClass. Default: the cluster's default class.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')",message="write the name of a PriorityClass: lower case letters, digits, '-' and '.'"
	// +optional
	PriorityClassName string `json:"priorityClassName,omitempty"`
}

// Toleration has the same meaning as in a pod spec.
//
// +kubebuilder:validation:XValidation:rule="has(self.key) || (has(self.operator) && self.operator == 'Exists')",message="write a key, or operator Exists to tolerate every taint"
// +kubebuilder:validation:XValidation:rule="!has(self.value) || !has(self.operator) || self.operator == 'Equal'",message="operator Exists takes no value: leave value out, or write Equal"
// +kubebuilder:validation:XValidation:rule="!has(self.tolerationSeconds) || (has(self.effect) && self.effect == 'NoExecute')",message="tolerationSeconds is only for effect NoExecute"
type Toleration struct {
	// key is the taint's key. Omit it with operator Exists to match all keys.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=316
	// +kubebuilder:validation:XValidation:rule="self.matches('^([a-z0-9]([-a-z0-9.]{0,250}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')",message="write a key as name or prefix/name: letters, digits, '-', '_' and '.'"
	// +optional
	Key string `json:"key,omitempty"`

	// operator is Equal (match the value) or Exists (match any value). Default: Equal.
	// +kubebuilder:validation:Enum=Equal;Exists
	// +optional
	Operator string `json:"operator,omitempty"`

	// value is the taint's value. Requires operator Equal.
	// +optional
	Value LabelValue `json:"value,omitempty"`

	// effect is the taint's effect. Default: all effects.
	// +kubebuilder:validation:Enum=NoSchedule;PreferNoSchedule;NoExecute
	// +optional
	Effect string `json:"effect,omitempty"`

	// tolerationSeconds is how long a pod stays on a tainted node. Requires effect
	// NoExecute. Default: forever.
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=86400
	// +optional
	TolerationSeconds *int64 `json:"tolerationSeconds,omitempty"`
}

// Resources are a container's requests and limits. hack/quantity-schema.yaml validates
// the quantities.
type Resources struct {
	// requests are the container's resource requests. Default: 100m CPU and 128Mi memory, except
	// for a resource that is set in limits.
	// +kubebuilder:validation:MaxProperties=5
	// +optional
	Requests corev1.ResourceList `json:"requests,omitempty"`

	// limits are the container's resource limits. Default: 512Mi memory, unless requests
	// sets memory.
	// +kubebuilder:validation:MaxProperties=5
	// +optional
	Limits corev1.ResourceList `json:"limits,omitempty"`
}

// The values of PodMonitor.Mode and NetworkPolicy.Mode.
const (
	// ModeNone does not create the object.
	ModeNone = "None"
	// ModeCreate creates the object.
	ModeCreate = "Create"
)

// PodMonitor configures a PodMonitor for the relays.
//
// +kubebuilder:validation:XValidation:rule="(has(self.mode) && self.mode == 'Create') || (!has(self.intervalSeconds) && !has(self.labels))",message="intervalSeconds and labels are only for mode Create: write mode Create, or leave them out"
type PodMonitor struct {
	// mode is None or Create. Create requires the Prometheus operator's CRDs. Default:
	// None.
	// +kubebuilder:validation:Enum=None;Create
	// +optional
	Mode string `json:"mode,omitempty"`

	// intervalSeconds is the scrape interval. Requires mode Create. Default: Prometheus'
	// global interval.
	// +kubebuilder:validation:Minimum=5
	// +kubebuilder:validation:Maximum=3600
	// +optional
	IntervalSeconds int32 `json:"intervalSeconds,omitempty"`

	// labels are added to the PodMonitor, for example to match a podMonitorSelector.
	// Requires mode Create.
	// +kubebuilder:validation:MaxProperties=20
	// +kubebuilder:validation:XValidation:rule="self.all(k, k.matches('^([a-z0-9]([-a-z0-9.]{0,250}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))",message="write labels as name or prefix/name: letters, digits, '-', '_' and '.'"
	// +kubebuilder:validation:XValidation:rule="self.all(k, !k.startsWith('app.kubernetes.io/') && !k.contains('relayfleet.io/'))",message="labels of app.kubernetes.io/ and relayfleet.io/ are reserved for the operator: choose other names"
	// +optional
	Labels map[string]LabelValue `json:"labels,omitempty"`
}

// NetworkPolicy configures a NetworkPolicy for the relays.
//
// +kubebuilder:validation:XValidation:rule="(has(self.mode) && self.mode == 'Create') || !has(self.metricsNamespace)",message="metricsNamespace is only for mode Create: write mode Create, or leave it out"
type NetworkPolicy struct {
	// mode is None or Create. With Create, only the operator can read reports, and only
	// pods in metricsNamespace can read metrics. Egress is not restricted. Default: None.
	// +kubebuilder:validation:Enum=None;Create
	// +optional
	Mode string `json:"mode,omitempty"`

	// metricsNamespace is the namespace whose pods may read metrics. Requires mode Create.
	// Default: monitoring.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')",message="write the name of a namespace: lower case letters, digits and '-'"
	// +optional
	MetricsNamespace string `json:"metricsNamespace,omitempty"`
}
