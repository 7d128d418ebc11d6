package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// OutboxReplay requeues or discards the FAILED rows of one outbox, or marks waiting rows as
// FAILED, and records the requester and the reason in an audit table. Without spec.execute
// it is a dry run. Its name can have at most 50 characters and no dot.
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
// +kubebuilder:printcolumn:name="Failed-Again",type=integer,JSONPath=`.status.failedAgain`,description="requeued rows that were FAILED when the replay ended"
// +kubebuilder:printcolumn:name="Discarded",type=integer,JSONPath=`.status.discarded`,description="rows moved into the audit table"
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Skipped",type=integer,JSONPath=`.status.skipped`,description="selected rows that had changed",priority=1
// +kubebuilder:printcolumn:name="Marked",type=integer,JSONPath=`.status.marked`,description="waiting rows marked as FAILED",priority=1
// +kubebuilder:printcolumn:name="Requested-By",type=string,JSONPath=`.spec.requestedBy`,priority=1
// +kubebuilder:printcolumn:name="Why",type=string,JSONPath=`.spec.reason`,priority=1
// +kubebuilder:validation:XValidation:rule="size(self.metadata.name) <= 50 && !self.metadata.name.contains('.')",message="metadata.name: use at most 50 characters and '-' in place of '.', because a Job and its pod are named after it"
type OutboxReplay struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata. The name is at most 50
	// characters long and has no dot.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitzero"`

	// spec describes the replay. You can change only execute, suspend, rowsPerSecond and
	// activeDeadlineSeconds. The other fields identify the replay, together with its namespace
	// and name, so applying the same object again never replays a row twice, even in a rebuilt
	// cluster.
	// +required
	Spec OutboxReplaySpec `json:"spec,omitzero"`

	// status is the progress of the replay. A missing value means unknown rather than zero.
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
// +kubebuilder:validation:XValidation:rule="self.?markFailed.orValue(false) == oldSelf.?markFailed.orValue(false)",message="markFailed is immutable: write another OutboxReplay instead"
// +kubebuilder:validation:XValidation:rule="!(self.?markFailed.orValue(false) && (self.?discard.orValue(false) || self.?republish.orValue(false)))",message="write one of markFailed, discard and republish"
// +kubebuilder:validation:XValidation:rule="!self.?markFailed.orValue(false) || has(self.selection.topics)",message="markFailed needs selection.topics: name the wrong topic"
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

	// republish selects SENT rows instead of FAILED ones, and publishes them again. Default:
	// false.
	// +optional
	Republish bool `json:"republish,omitempty"`

	// discard moves the rows to the audit table instead of requeueing them. They are never
	// published, and no longer block later events. Default: false.
	// +optional
	Discard bool `json:"discard,omitempty"`

	// markFailed selects waiting rows and marks them as FAILED, so that you can list, correct or
	// discard them. Requires selection.topics. Default: false.
	// +optional
	MarkFailed bool `json:"markFailed,omitempty"`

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

	// activeDeadlineSeconds limits the run time, without rolling back rows already replayed. A
	// change applies immediately. Default: 86400.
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
//
// A selection with topics or since ends with until instead of failedBefore.
//
// +kubebuilder:validation:XValidation:rule="has(self.failedBefore) != has(self.until)",message="write one of failedBefore and until"
// +kubebuilder:validation:XValidation:rule="!(has(self.failedBefore) && (has(self.topics) || has(self.since)))",message="with topics or since, write until in place of failedBefore"
// +kubebuilder:validation:XValidation:rule="!has(self.since) || !has(self.until) || self.since < self.until",message="since must be before until"
type ReplaySelection struct {
	// failedBefore selects rows that became FAILED (or SENT, with republish) before this time on
	// the database's clock, such as 2026-12-01T10:00:00Z. It keeps out failures that occur after
	// you review the dry run. Set this or until.
	// +kubebuilder:validation:XValidation:rule="self.getFullYear() >= 0",message="write a time as 2026-12-01T10:00:00Z"
	// +optional
	FailedBefore metav1.Time `json:"failedBefore,omitzero"`

	// until selects rows that became FAILED (SENT with republish, or were created with
	// markFailed) before this time. Use it instead of failedBefore when you set topics or since.
	// +kubebuilder:validation:XValidation:rule="self.getFullYear() >= 0",message="write a time as 2026-12-01T10:00:00Z"
	// +optional
	Until metav1.Time `json:"until,omitzero"`

	// since is the inclusive start of the time range that ends at until. Default: any time.
	// +kubebuilder:validation:XValidation:rule="self.getFullYear() >= 0",message="write a time as 2026-12-01T10:00:00Z"
	// +optional
	Since metav1.Time `json:"since,omitzero"`

	// topics selects rows by topic. Rows without a topic of their own count as the fleet's
	// topic. Default: all topics.
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=100
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=500
	// +listType=set
	// +optional
	Topics []string `json:"topics,omitempty"`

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

// End returns until, or else failedBefore.
func (s *ReplaySelection) End() metav1.Time {
	if s.Until.IsZero() {
		return s.FailedBefore
	}
	return s.Until
}

// OutboxReplayStatus is the progress of a replay.
type OutboxReplayStatus struct {
	// conditions are Ready (True once the dry run or replay has finished, with the result as its
	// reason), Complete (True when no row remains), Reconciling and Stalled.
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

	// selected is the number of matching rows, up to selection.limit. It never falls below the
	// count of the dry run.
	// +optional
	Selected *int64 `json:"selected,omitempty"`

	// replayed is the number of rows that this replay has requeued.
	// +optional
	Replayed *int64 `json:"replayed,omitempty"`

	// discarded is the number of rows discarded, with spec.discard.
	// +optional
	Discarded *int64 `json:"discarded,omitempty"`

	// marked is the number of rows marked as FAILED, with spec.markFailed.
	// +optional
	Marked *int64 `json:"marked,omitempty"`

	// failedAgain is the number of requeued rows that were FAILED again when the replay ended.
	// It watches them for up to 30 seconds.
	// +optional
	FailedAgain *int64 `json:"failedAgain,omitempty"`

	// pending is the number of requeued rows that were neither published nor FAILED when the
	// replay ended. They can still fail.
	// +optional
	Pending *int64 `json:"pending,omitempty"`

	// skipped is the number of selected rows that had changed since they were counted, for example
	// because someone else replayed or discarded them after the dry run.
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
