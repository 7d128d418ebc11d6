package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// OutboxRelayStatus is the observed state of a fleet.
type OutboxRelayStatus struct {
	// conditions report the fleet's health. The manual's reference lists every type and reason.
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// observedGeneration is the last reconciled generation, or -1 before the first
	// reconcile.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// summary is the fleet at a glance, for kubectl get.
	// +optional
	Summary *Summary `json:"summary,omitempty"`

	// replicas is the number of relay pods.
	// +optional
	Replicas *int32 `json:"replicas,omitempty"`

	// readyReplicas is the number of ready relay pods. A relay becomes ready once it has
	// run a claim and reached the broker. It stays ready during an outage.
	// +optional
	ReadyReplicas *int32 `json:"readyReplicas,omitempty"`

	// spareReplicas is the number of ready relays that have no shards because one relay keeps up
	// alone.
	// +optional
	SpareReplicas int32 `json:"spareReplicas,omitempty"`

	// selector is the label selector of the relay pods.
	// +kubebuilder:validation:MaxLength=500
	// +optional
	Selector string `json:"selector,omitempty"`

	// image is the configured relay image.
	// +kubebuilder:validation:MaxLength=500
	// +optional
	Image string `json:"image,omitempty"`

	// version is the version that the relays last reported, or a comma-separated list during an
	// upgrade.
	// +kubebuilder:validation:MaxLength=200
	// +optional
	Version string `json:"version,omitempty"`

	// provisionedFor is a hash of the fields for which spec.provision last succeeded.
	// +kubebuilder:validation:MaxLength=64
	// +optional
	ProvisionedFor string `json:"provisionedFor,omitempty"`

	// limits lists the features that the table cannot support: attempts (attempts are
	// unlimited), failed (permanent errors are retried at the maximum backoff), age
	// (retry.maxAgeSeconds does not apply), token (see mapping.columns.claimToken).
	// +listType=set
	// +kubebuilder:validation:MaxItems=4
	// +kubebuilder:validation:items:Enum=attempts;failed;age;token
	// +optional
	Limits []string `json:"limits,omitempty"`

	// topic describes spec.topic. Absent until a relay reports it, or if spec.topic is
	// unset.
	// +optional
	Topic *TopicStatus `json:"topic,omitempty"`

	// backlog is the newest backlog sample from any relay. While the BacklogKnown condition is
	// not True, it is the last known sample and its ages are lower bounds.
	// +optional
	Backlog *BacklogStatus `json:"backlog,omitempty"`

	// eventsInDoubt is the exact number of events that may have been published twice despite
	// ExactlyOnce, since the table's journal was created. It is updated within a minute, and the
	// relays log the IDs. Absent with AtLeastOnce, and until a relay reports it.
	// +optional
	EventsInDoubt *int64 `json:"eventsInDoubt,omitempty"`

	// scaling is the latest scaling decision.
	// +optional
	Scaling *ScalingStatus `json:"scaling,omitempty"`

	// lease shows the latencies that spec.leaseDurationSeconds must cover. Each is the
	// worst of all relays over the last 5 to 10 minutes of activity.
	// +optional
	Lease *LeaseStatus `json:"lease,omitempty"`

	// chartData holds the last hour's backlog age, throughput and ready relays for the charts of
	// the plugin's web page. Its format is internal, so use the metrics in your own tools.
	// +kubebuilder:validation:MaxLength=4096
	// +optional
	ChartData string `json:"chartData,omitempty"`
}

// Summary has no number that is not current: backlog keeps the last known ones.
type Summary struct {
	// state sums up the conditions in one word: Stalled, NotReady, Outage, Unknown, Behind,
	// Blocked, FailedEvents, Warning, Updating, Suspended or Publishing.
	// +kubebuilder:validation:MaxLength=64
	// +optional
	State string `json:"state,omitempty"`

	// reason is the condition reason that best explains the state, such as DatabaseUnreachable,
	// BrokerUnreachable or CatchingUp.
	// +kubebuilder:validation:MaxLength=64
	// +optional
	Reason string `json:"reason,omitempty"`

	// ordering is the ordering mode in effect: Key, Table or None.
	// +kubebuilder:validation:MaxLength=64
	// +optional
	Ordering string `json:"ordering,omitempty"`

	// lagSeconds is the backlog age, shown as LAG. It moves in steps: when the age doubles or halves,
	// or else every ten minutes. The metric relayfleet_fleet_backlog_age_seconds has the exact age.
	// Absent while the backlog is unknown.
	// +optional
	LagSeconds *int64 `json:"lagSeconds,omitempty"`

	// blocked is backlog.blocked. Absent while the backlog is unknown.
	// +optional
	Blocked *int64 `json:"blocked,omitempty"`

	// oldestUnsentSeconds is backlog.oldestUnsentAgeSeconds. Absent while the backlog is
	// unknown.
	// +optional
	OldestUnsentSeconds *int64 `json:"oldestUnsentSeconds,omitempty"`

	// drainSeconds is scaling.estimatedDrainSeconds. Present only while the backlog is over its
	// target and draining as planned.
	// +optional
	DrainSeconds *int64 `json:"drainSeconds,omitempty"`
}

// TopicStatus describes spec.topic as last reported by the relays.
type TopicStatus struct {
	// name is the topic name.
	// +kubebuilder:validation:MaxLength=249
	// +optional
	Name string `json:"name,omitempty"`

	// partitions is the partition count.
	// +optional
	Partitions *int32 `json:"partitions,omitempty"`

	// partitionsBefore is the partition count before the last observed increase.
	// +optional
	PartitionsBefore *int32 `json:"partitionsBefore,omitempty"`

	// partitionsAddedAt is when the last increase was observed.
	// +optional
	PartitionsAddedAt *metav1.Time `json:"partitionsAddedAt,omitempty"`
}

// BacklogStatus is one sample of the backlog.
type BacklogStatus struct {
	// oldestEligibleAgeSeconds is the backlog age: how long the oldest event that can be published
	// has been due. It moves in steps, like summary.lagSeconds. Scaling uses the exact age.
	// +optional
	OldestEligibleAgeSeconds *int64 `json:"oldestEligibleAgeSeconds,omitempty"`

	// oldestUnsentAgeSeconds is the age of the oldest row that is neither SENT nor FAILED,
	// including the blocked rows and delayed retries that the backlog age leaves out.
	// +optional
	OldestUnsentAgeSeconds *int64 `json:"oldestUnsentAgeSeconds,omitempty"`

	// eligible is the number of claimable rows, up to countLimit. It excludes rows blocked by
	// an earlier event. With claims by shard it includes the events in flight.
	// +optional
	Eligible *int64 `json:"eligible,omitempty"`

	// inFlight is the number of claimed rows, up to countLimit. Absent with claims by
	// shard.
	// +optional
	InFlight *int64 `json:"inFlight,omitempty"`

	// expiredLeases is the number of claimed rows whose lease has expired, up to
	// countLimit. Absent with claims by shard.
	// +optional
	ExpiredLeases *int64 `json:"expiredLeases,omitempty"`

	// failed is the number of FAILED rows, up to countLimit.
	// +optional
	Failed *int64 `json:"failed,omitempty"`

	// blocked is the number of rows, up to countLimit, that wait behind a FAILED or retrying
	// event. Absent in ordering mode None.
	// +optional
	Blocked *int64 `json:"blocked,omitempty"`

	// blockedBy lists the primary keys of up to ten FAILED rows that block others. While
	// blocked is below countLimit, those that block the most come first.
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=10
	// +kubebuilder:validation:items:MaxLength=200
	// +optional
	BlockedBy []string `json:"blockedBy,omitempty"`

	// estimatedRows is a rounded estimate of eligible plus blocked rows, present only once their
	// sum reaches countLimit. It comes from a sample of the table's pages, or from a count if
	// the sample finds few rows and the backlog is below 100000.
	// +optional
	EstimatedRows *int64 `json:"estimatedRows,omitempty"`

	// countLimit caps the row counts. A count equal to it is a lower bound.
	// +optional
	CountLimit *int64 `json:"countLimit,omitempty"`

	// arrivalsPerMinute is the insert rate between the last two samples, including
	// rolled-back inserts.
	// +optional
	ArrivalsPerMinute *int64 `json:"arrivalsPerMinute,omitempty"`

	// publishedPerMinute is the number of events that the fleet published in the last
	// minute. Above 16 relays it is extrapolated from a subset.
	// +optional
	PublishedPerMinute *int64 `json:"publishedPerMinute,omitempty"`

	// reclaimedPerMinute is the number of rows claimed again after lease expiry in the
	// last minute. Absent with claims by shard.
	// +optional
	ReclaimedPerMinute *int64 `json:"reclaimedPerMinute,omitempty"`

	// rejectedStalePerMinute is the number of outcomes rejected in the last minute because
	// the relay had lost its claim.
	// +optional
	RejectedStalePerMinute *int64 `json:"rejectedStalePerMinute,omitempty"`

	// tableBytes is the table's size on disk, including indexes.
	// +optional
	TableBytes *int64 `json:"tableBytes,omitempty"`

	// sampledAt is when the sample was taken.
	// +optional
	SampledAt *metav1.Time `json:"sampledAt,omitempty"`
}

// ScalingStatus is the latest scaling decision.
type ScalingStatus struct {
	// desiredReplicas is the number of relays to run.
	// +optional
	DesiredReplicas *int32 `json:"desiredReplicas,omitempty"`

	// recommendedReplicas is the number of relays before limits are applied.
	// +optional
	RecommendedReplicas *int32 `json:"recommendedReplicas,omitempty"`

	// limitedBy names the limit that overrides recommendedReplicas, if any:
	// KeyParallelism, MaxDatabaseConnections, MaxReplicas, MinReplicas, OperatorLimit,
	// Shards or TableOwner.
	// +kubebuilder:validation:MaxLength=64
	// +optional
	LimitedBy string `json:"limitedBy,omitempty"`

	// reason is the machine-readable reason for the decision.
	// +kubebuilder:validation:MaxLength=64
	// +optional
	Reason string `json:"reason,omitempty"`

	// message explains the decision.
	// +kubebuilder:validation:MaxLength=1024
	// +optional
	Message string `json:"message,omitempty"`

	// perRelayPerMinute is the measured throughput of one busy relay, in events. Absent
	// until the fleet has been busy.
	// +optional
	PerRelayPerMinute *int64 `json:"perRelayPerMinute,omitempty"`

	// provenPerRelayPerMinute is the highest throughput that one relay has reached with time to
	// spare. A lower perRelayPerMinute is put down to a slow period, and discarded after half an
	// hour.
	// +optional
	ProvenPerRelayPerMinute *int64 `json:"provenPerRelayPerMinute,omitempty"`

	// baselinePerMinute is the fleet's throughput in events before the last scale-up or revert.
	// Absent once that change has been evaluated.
	// +optional
	BaselinePerMinute *int64 `json:"baselinePerMinute,omitempty"`

	// baselineHasOutages is true if recurring outages may have lowered baselinePerMinute.
	// +optional
	BaselineHasOutages bool `json:"baselineHasOutages,omitempty"`

	// estimatedDrainSeconds is the time to clear the backlog at the current rates. Absent
	// if unknown or if the backlog is not shrinking.
	// +optional
	EstimatedDrainSeconds *int64 `json:"estimatedDrainSeconds,omitempty"`

	// activeKeys is the number of keys that can be published in parallel in ordering mode
	// Key. A row without a key counts as one key. A value above 100 is a lower bound. With
	// claims by shard it is the number of shards that have eligible rows, in any ordering
	// mode.
	// +optional
	ActiveKeys *int64 `json:"activeKeys,omitempty"`

	// lastScaleTime is when desiredReplicas last changed.
	// +optional
	LastScaleTime *metav1.Time `json:"lastScaleTime,omitempty"`

	// lastScaleFrom is desiredReplicas before the last change.
	// +optional
	LastScaleFrom *int32 `json:"lastScaleFrom,omitempty"`

	// lastScaleTo is desiredReplicas after the last change.
	// +optional
	LastScaleTo *int32 `json:"lastScaleTo,omitempty"`

	// scaleUpBlockedUntil is when scaling up is allowed again after an ineffective
	// scale-up.
	// +optional
	ScaleUpBlockedUntil *metav1.Time `json:"scaleUpBlockedUntil,omitempty"`

	// historyCompleteAt is when the operator will have enough history to scale down.
	// Absent once it has.
	// +optional
	HistoryCompleteAt *metav1.Time `json:"historyCompleteAt,omitempty"`

	// recent lists the last ten changes of desiredReplicas, newest first.
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=10
	// +optional
	Recent []ScaleChange `json:"recent,omitempty"`

	// effective is spec.scaling with defaults applied.
	// +optional
	Effective *EffectiveScaling `json:"effective,omitempty"`
}

// ScaleChange is a change of desiredReplicas.
type ScaleChange struct {
	// time is when the change was decided.
	// +required
	Time metav1.Time `json:"time,omitzero"`

	// from is the previous number of relays.
	// +required
	From int32 `json:"from"`

	// to is the new number of relays.
	// +required
	To int32 `json:"to"`

	// reason is the machine-readable reason for the change.
	// +kubebuilder:validation:MaxLength=64
	// +optional
	Reason string `json:"reason,omitempty"`
}

// LeaseStatus shows the latencies that spec.leaseDurationSeconds must cover.
type LeaseStatus struct {
	// claimP99Milliseconds is the 99th percentile of the time to claim a batch.
	// +optional
	ClaimP99Milliseconds *int64 `json:"claimP99Milliseconds,omitempty"`

	// sendP99Milliseconds is the 99th percentile of the time to send a batch.
	// +optional
	SendP99Milliseconds *int64 `json:"sendP99Milliseconds,omitempty"`

	// settleP99Milliseconds is the 99th percentile of the time to record outcomes.
	// +optional
	SettleP99Milliseconds *int64 `json:"settleP99Milliseconds,omitempty"`

	// pauseMaxMilliseconds is the longest process stall: a freeze, CPU starvation, or CPU
	// throttling within one second.
	// +optional
	PauseMaxMilliseconds *int64 `json:"pauseMaxMilliseconds,omitempty"`

	// shortestSafeSeconds is the shortest lease that covers these latencies.
	// +optional
	ShortestSafeSeconds *int64 `json:"shortestSafeSeconds,omitempty"`

	// recoverySeconds is how long a crashed relay's rows wait for another relay, given the
	// current lease and no older backlog. With claims by shard it applies to a frozen or
	// disconnected relay; a crashed process frees its shards at once.
	// +optional
	RecoverySeconds *int64 `json:"recoverySeconds,omitempty"`
}

// EffectiveScaling is a scaling policy with defaults applied.
type EffectiveScaling struct {
	// mode is Auto or Manual.
	// +kubebuilder:validation:MaxLength=64
	Mode string `json:"mode"`
	// minReplicas is the minimum number of relays.
	MinReplicas int32 `json:"minReplicas"`
	// maxReplicas is the maximum number of relays.
	MaxReplicas int32 `json:"maxReplicas"`
	// targetBacklogAgeSeconds is the backlog age above which the fleet grows.
	TargetBacklogAgeSeconds int32 `json:"targetBacklogAgeSeconds"`
	// catchUpSeconds is the target time to clear a backlog.
	CatchUpSeconds int32 `json:"catchUpSeconds"`
	// utilizationPercent is the target utilization of a relay.
	UtilizationPercent int32 `json:"utilizationPercent"`
	// scaleUpWindowSeconds is the stabilization window for scaling up.
	ScaleUpWindowSeconds int32 `json:"scaleUpWindowSeconds"`
	// scaleDownWindowSeconds is the stabilization window for scaling down.
	ScaleDownWindowSeconds int32 `json:"scaleDownWindowSeconds"`
	// cooldownSeconds is the minimum time between two size changes.
	CooldownSeconds int32 `json:"cooldownSeconds"`
	// onIneffectiveScaleUp is the action when added relays do not raise throughput.
	// +kubebuilder:validation:MaxLength=64
	OnIneffectiveScaleUp string `json:"onIneffectiveScaleUp"`
}
