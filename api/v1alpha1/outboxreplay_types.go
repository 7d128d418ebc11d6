package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// OutboxReplay requeues or discards FAILED rows of one outbox and records the requester and reason
// in an audit table. Without spec.execute it is a dry run. The name has at most 50
// characters and no dot.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=obrp,categories=relayfleet
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:metadata:annotations="kustomize.toolkit.fluxcd.io/prune=disabled"
// +kubebuilder:printcolumn:name="Relay",type=string,JSONPath=`.spec.relay.name`
// +kubebuilder:printcolumn:name="Execute",type=boolean,JSONPath=`.spec.execute`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Selected",type=integer,JSONPath=`.status.selected`,description="rows that match the selection"
// +kubebuilder:printcolumn:name="Replayed",type=integer,JSONPath=`.status.replayed`,description="rows requeued for publication"
// +kubebuilder:printcolumn:name="Discarded",type=integer,JSONPath=`.status.discarded`,description="rows moved into the audit table"
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Requested-By",type=string,JSONPath=`.spec.requestedBy`,priority=1
// +kubebuilder:printcolumn:name="Why",type=string,JSONPath=`.spec.reason`,priority=1
// +kubebuilder:validation:XValidation:rule="size(self.metadata.name) <= 50 && !self.metadata.name.contains('.')",message="metadata.name: use at most 50 characters and '-' in place of '.', because a Job and its pod are named after it"
type OutboxReplay struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata. The name is at most 50
	// characters long and has no dot.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitzero"`

	// spec describes the replay. Only execute, suspend, rowsPerSecond and
	// activeDeadlineSeconds can change. The namespace, the name and the other fields
	// identify the replay: applying the same object again, even in a rebuilt cluster,
	// replays no row twice.
	// +required
	Spec OutboxReplaySpec `json:"spec,omitzero"`

	// status is the progress of the replay. An absent value is unknown, not zero.
	// +kubebuilder:default={"observedGeneration":-1}
	// +optional
	Status OutboxReplayStatus `json:"status,omitzero"`
}

// OutboxReplayList is a list of OutboxReplays.
//
// +kubebuilder:object:root=true
type OutboxReplayList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitzero"`
	Items           []OutboxReplay `json:"items"`
}

// OutboxReplaySpec describes a replay.
//
// +kubebuilder:validation:XValidation:rule="self.relay == oldSelf.relay && self.selection == oldSelf.selection && self.reason == oldSelf.reason && self.requestedBy == oldSelf.requestedBy && has(self.republish) == has(oldSelf.republish) && (!has(self.republish) || self.republish == oldSelf.republish)",message="relay, selection, republish, reason and requestedBy are immutable: write another OutboxReplay instead"
// +kubebuilder:validation:XValidation:rule="!(has(oldSelf.execute) && oldSelf.execute) || (has(self.execute) && self.execute)",message="execute cannot be turned off: write suspend: true to stop"
// +kubebuilder:validation:XValidation:rule="self.?discard.orValue(false) == oldSelf.?discard.orValue(false)",message="discard is immutable: write another OutboxReplay instead"
// +kubebuilder:validation:XValidation:rule="!(self.?discard.orValue(false) && self.?republish.orValue(false))",message="only FAILED events can be discarded: write one of discard and republish"
type OutboxReplaySpec struct {
	// relay names the OutboxRelay, in the same namespace, whose table contains the rows.
	// +required
	Relay ObjectReference `json:"relay,omitzero"`

	// selection filters the rows. A row must match every filter that is set.
	// +required
	Selection ReplaySelection `json:"selection,omitzero"`

	// execute runs the replay and cannot be turned off again. When false, the status only
	// counts the selected rows and lists a sample. Default: false.
	// +optional
	Execute bool `json:"execute,omitempty"`

	// republish selects SENT rows instead of FAILED rows, and so publishes them again.
	// Default: false.
	// +optional
	Republish bool `json:"republish,omitempty"`

	// discard gives the rows up instead of requeueing them: they move into the audit table
	// and are never published, and the later events of their keys follow. Default: false.
	// +optional
	Discard bool `json:"discard,omitempty"`

	// reason explains why the replay is needed. It is stored in the audit table.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=500
	// +required
	Reason string `json:"reason,omitempty"`

	// requestedBy names the requester. It is stored in the audit table and is not
	// verified.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=200
	// +required
	RequestedBy string `json:"requestedBy,omitempty"`

	// rowsPerSecond limits the replay rate. A change applies at the next start. Default:
	// 500.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=100000
	// +optional
	RowsPerSecond int32 `json:"rowsPerSecond,omitempty"`

	// activeDeadlineSeconds limits the run time. Rows already replayed are not rolled
	// back. A change applies immediately. Default: 86400.
	// +kubebuilder:validation:Minimum=60
	// +kubebuilder:validation:Maximum=604800
	// +optional
	ActiveDeadlineSeconds int64 `json:"activeDeadlineSeconds,omitempty"`

	// suspend stops the replay after the current batch. Set it to false to resume.
	// Default: false.
	// +optional
	Suspend bool `json:"suspend,omitempty"`
}

// ReplaySelection filters the rows of a replay.
type ReplaySelection struct {
	// failedBefore selects rows that became FAILED (SENT, with republish) before this time
	// by the database's clock, such as 2026-12-01T10:00:00Z. It excludes failures that
	// occur after you review the dry run.
	// +kubebuilder:validation:XValidation:rule="self.getFullYear() >= 0",message="write a time as 2026-12-01T10:00:00Z"
	// +required
	FailedBefore metav1.Time `json:"failedBefore,omitzero"`

	// ids selects rows by primary key, written as text. Default: all rows.
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=500
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=200
	// +listType=set
	// +optional
	IDs []string `json:"ids,omitempty"`

	// keys selects rows by event key. Default: all keys.
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=100
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=500
	// +listType=set
	// +optional
	Keys []string `json:"keys,omitempty"`

	// errorPattern is an SQL LIKE pattern for the recorded error: % matches any text and _
	// one character. Default: any error.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=200
	// +optional
	ErrorPattern string `json:"errorPattern,omitempty"`

	// limit is the maximum number of rows, oldest first. Default: 100000.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=10000000
	// +optional
	Limit int64 `json:"limit,omitempty"`
}

// OutboxReplayStatus is the progress of a replay.
type OutboxReplayStatus struct {
	// conditions are Ready (True after success), Complete (True when no row remains),
	// Reconciling and Stalled.
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=16
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// observedGeneration is the last reconciled generation, or -1 before the first
	// reconcile.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// request is the hash that identifies this replay in the audit table.
	// +kubebuilder:validation:MaxLength=64
	// +optional
	Request string `json:"request,omitempty"`

	// selected is the number of matching rows, up to selection.limit.
	// +optional
	Selected *int64 `json:"selected,omitempty"`

	// replayed is the number of rows that this replay has requeued.
	// +optional
	Replayed *int64 `json:"replayed,omitempty"`

	// discarded takes the place of replayed with spec.discard.
	// +optional
	Discarded *int64 `json:"discarded,omitempty"`

	// skipped is the number of rows that changed before they could be replayed.
	// +optional
	Skipped *int64 `json:"skipped,omitempty"`

	// sample lists the primary keys of the first 20 selected rows, or fewer if the keys
	// are long.
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=20
	// +kubebuilder:validation:items:MaxLength=200
	// +optional
	Sample []string `json:"sample,omitempty"`

	// startedAt is when execution first started. A dry run does not set it.
	// +optional
	StartedAt *metav1.Time `json:"startedAt,omitempty"`

	// finishedAt is when execution ended. A dry run does not set it.
	// +optional
	FinishedAt *metav1.Time `json:"finishedAt,omitempty"`
}
