package v1beta1

// The values of Scaling.Mode.
const (
	// ScalingAuto: the operator decides the size.
	ScalingAuto = "Auto"
	// ScalingManual: spec.replicas is the size.
	ScalingManual = "Manual"
)

// The values of Scaling.OnIneffectiveScaleUp.
const (
	// IneffectiveRevert removes the added relays and blocks scale-ups for 30 minutes.
	IneffectiveRevert = "Revert"
	// IneffectiveHold keeps the added relays and blocks scale-ups for 30 minutes.
	IneffectiveHold = "Hold"
	// IneffectiveIgnore continues to scale up.
	IneffectiveIgnore = "Ignore"
)

// Scaling configures how the number of relays follows the backlog.
//
// +kubebuilder:validation:XValidation:rule="(has(self.minReplicas) ? self.minReplicas : 1) <= (has(self.maxReplicas) ? self.maxReplicas : 10)",message="maxReplicas (10 when unset) must not be less than minReplicas (1 when unset): write both"
type Scaling struct {
	// mode is Auto (the operator sets the size) or Manual (spec.replicas sets the size and
	// the operator only recommends one). Default: Auto.
	// +kubebuilder:validation:Enum=Auto;Manual
	// +optional
	Mode string `json:"mode,omitempty"`

	// minReplicas is the minimum number of relays in mode Auto. With claims by shard, at
	// most 32 relays run. Default: 1.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=100
	// +optional
	MinReplicas int32 `json:"minReplicas,omitempty"`

	// maxReplicas is the maximum number of relays in mode Auto. Must be at least
	// minReplicas. With claims by shard, at most 32 relays run. Default: 10.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=100
	// +optional
	MaxReplicas int32 `json:"maxReplicas,omitempty"`

	// maxDatabaseConnections caps the number of relays by their database connections. Each relay
	// counts as eight, and opens one more with wakeUp.mode Notify. Default: no limit.
	// +kubebuilder:validation:Minimum=10
	// +kubebuilder:validation:Maximum=10000
	// +optional
	MaxDatabaseConnections int32 `json:"maxDatabaseConnections,omitempty"`

	// targetBacklogAgeSeconds is the backlog age above which the fleet scales up. The backlog age
	// is how long the oldest event that can be published has been due. Default: 30.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=86400
	// +optional
	TargetBacklogAgeSeconds int32 `json:"targetBacklogAgeSeconds,omitempty"`

	// catchUpSeconds is the time within which the fleet should clear a backlog. A shorter time
	// needs more relays. Default: 300.
	// +kubebuilder:validation:Minimum=10
	// +kubebuilder:validation:Maximum=86400
	// +optional
	CatchUpSeconds int32 `json:"catchUpSeconds,omitempty"`

	// utilizationPercent is the target load of a relay, relative to its measured
	// throughput. Default: 80.
	// +kubebuilder:validation:Minimum=10
	// +kubebuilder:validation:Maximum=100
	// +optional
	UtilizationPercent int32 `json:"utilizationPercent,omitempty"`

	// scaleUpWindowSeconds is how long the backlog age must exceed the target before a
	// scale-up. Default: 30.
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=3600
	// +optional
	ScaleUpWindowSeconds *int32 `json:"scaleUpWindowSeconds,omitempty"`

	// scaleDownWindowSeconds is how long fewer relays must be sufficient before a
	// scale-down. Default: 300.
	// +kubebuilder:validation:Minimum=10
	// +kubebuilder:validation:Maximum=3600
	// +optional
	ScaleDownWindowSeconds int32 `json:"scaleDownWindowSeconds,omitempty"`

	// cooldownSeconds is the minimum time between two size changes in either direction.
	// Default: 60.
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=3600
	// +optional
	CooldownSeconds *int32 `json:"cooldownSeconds,omitempty"`

	// onIneffectiveScaleUp is the action when added relays do not raise throughput. Revert
	// removes them and Hold keeps them, and both block scale-ups for 30 minutes. Ignore
	// continues to scale up. Default: Revert.
	// +kubebuilder:validation:Enum=Revert;Hold;Ignore
	// +optional
	OnIneffectiveScaleUp string `json:"onIneffectiveScaleUp,omitempty"`
}

// BacklogLimits are the thresholds of condition BacklogOverLimit.
type BacklogLimits struct {
	// limitRows is the threshold for eligible plus blocked rows. A value of 10000 or more is
	// compared with status.backlog.estimatedRows. Default: no limit.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=1000000000000
	// +optional
	LimitRows int64 `json:"limitRows,omitempty"`

	// limitBytes is the threshold for the table's size on disk, including indexes and
	// published rows. Default: no limit.
	// +kubebuilder:validation:Minimum=1048576
	// +kubebuilder:validation:Maximum=1000000000000000
	// +optional
	LimitBytes int64 `json:"limitBytes,omitempty"`
}
