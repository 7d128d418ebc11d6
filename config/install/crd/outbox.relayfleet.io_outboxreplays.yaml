---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: outboxreplays.outbox.relayfleet.io
spec:
  group: outbox.relayfleet.io
  names:
    categories:
    - relayfleet
    kind: OutboxReplay
    listKind: OutboxReplayList
    plural: outboxreplays
    shortNames:
    - obrp
    singular: outboxreplay
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.relay.name
      name: Relay
      type: string
    - jsonPath: .spec.execute
      name: Execute
      type: boolean
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - description: rows that match the selection
      jsonPath: .status.selected
      name: Selected
      type: integer
    - description: rows requeued for publication
      jsonPath: .status.replayed
      name: Replayed
      type: integer
    - description: requeued rows that were FAILED when the replay ended
      jsonPath: .status.failedAgain
      name: Failed-Again
      type: integer
    - description: rows moved into the audit table
      jsonPath: .status.discarded
      name: Discarded
      type: integer
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - description: selected rows that had changed
      jsonPath: .status.skipped
      name: Skipped
      priority: 1
      type: integer
    - description: waiting rows marked as FAILED
      jsonPath: .status.marked
      name: Marked
      priority: 1
      type: integer
    - jsonPath: .spec.requestedBy
      name: Requested-By
      priority: 1
      type: string
    - jsonPath: .spec.reason
      name: Why
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        properties:
          apiVersion:
            type: string
          kind:
            type: string
          metadata:
            type: object
          spec:
            properties:
              activeDeadlineSeconds:
                format: int64
                maximum: 604800
                minimum: 60
                type: integer
              discard:
                type: boolean
              execute:
                type: boolean
              markFailed:
                type: boolean
              reason:
                maxLength: 500
                minLength: 1
                type: string
              relay:
                properties:
                  name:
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              republish:
                type: boolean
              requestedBy:
                maxLength: 200
                minLength: 1
                type: string
              rowsPerSecond:
                format: int32
                maximum: 100000
                minimum: 1
                type: integer
              selection:
                properties:
                  errorPattern:
                    maxLength: 200
                    minLength: 1
                    type: string
                  failedBefore:
                    format: date-time
                    type: string
                  ids:
                    items:
                      maxLength: 200
                      minLength: 1
                      type: string
                    maxItems: 500
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                  keys:
                    items:
                      maxLength: 500
                      minLength: 1
                      type: string
                    maxItems: 100
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                  limit:
                    format: int64
                    maximum: 10000000
                    minimum: 1
                    type: integer
                  since:
                    format: date-time
                    type: string
                  topics:
                    items:
                      maxLength: 500
                      minLength: 1
                      type: string
                    maxItems: 100
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                  until:
                    format: date-time
                    type: string
                type: object
              suspend:
                type: boolean
            required:
            - reason
            - relay
            - requestedBy
            - selection
            type: object
          status:
            default:
              observedGeneration: -1
            properties:
              conditions:
                items:
                  properties:
                    lastTransitionTime:
                      format: date-time
                      type: string
                    message:
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              discarded:
                format: int64
                type: integer
              failedAgain:
                format: int64
                type: integer
              finishedAt:
                format: date-time
                type: string
              marked:
                format: int64
                type: integer
              observedGeneration:
                format: int64
                type: integer
              pending:
                format: int64
                type: integer
              replayed:
                format: int64
                type: integer
              request:
                maxLength: 64
                type: string
              sample:
                items:
                  maxLength: 200
                  type: string
                maxItems: 20
                type: array
                x-kubernetes-list-type: atomic
              selected:
                format: int64
                type: integer
              skipped:
                format: int64
                type: integer
              startedAt:
                format: date-time
                type: string
            type: object
        required:
        - spec
        type: object
    served: false
    storage: false
    subresources:
      status: {}
  - additionalPrinterColumns:
    - jsonPath: .spec.relay.name
      name: Relay
      type: string
    - jsonPath: .spec.execute
      name: Execute
      type: boolean
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - description: rows that match the selection
      jsonPath: .status.selected
      name: Selected
      type: integer
    - description: rows requeued for publication
      jsonPath: .status.replayed
      name: Replayed
      type: integer
    - description: requeued rows that were FAILED when the replay ended
      jsonPath: .status.failedAgain
      name: Failed-Again
      type: integer
    - description: rows moved into the audit table
      jsonPath: .status.discarded
      name: Discarded
      type: integer
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - description: selected rows that had changed
      jsonPath: .status.skipped
      name: Skipped
      priority: 1
      type: integer
    - description: waiting rows marked as FAILED
      jsonPath: .status.marked
      name: Marked
      priority: 1
      type: integer
    - jsonPath: .spec.requestedBy
      name: Requested-By
      priority: 1
      type: string
    - jsonPath: .spec.reason
      name: Why
      priority: 1
      type: string
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: OutboxReplay requeues or discards the FAILED rows of one outbox,
          or marks waiting rows as FAILED, and records the requester and the reason
          in an audit table. Without spec.execute it is a dry run. Its name can have
          at most 50 characters and no dot.
        properties:
          apiVersion:
            description: 'APIVersion defines the versioned schema of this representation
              of an object. Servers should convert recognized schemas to the latest
              internal value, and may reject unrecognized values. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources'
            type: string
          kind:
            description: 'Kind is a string value representing the REST resource this
              object represents. Servers may infer this from the endpoint the client
              submits requests to. Cannot be updated. In CamelCase. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds'
            type: string
          metadata:
            type: object
          spec:
            description: spec describes the replay. You can change only execute, suspend,
              rowsPerSecond and activeDeadlineSeconds. The other fields identify the
              replay, together with its namespace and name, so applying the same object
              again never replays a row twice, even in a rebuilt cluster.
            properties:
              activeDeadlineSeconds:
                description: 'activeDeadlineSeconds limits the run time, without rolling
                  back rows already replayed. A change applies immediately. Default:
                  86400.'
                format: int64
                maximum: 604800
                minimum: 60
                type: integer
              discard:
                description: 'discard moves the rows to the audit table instead of
                  requeueing them. They are never published, and no longer block later
                  events. Default: false.'
                type: boolean
              execute:
                description: 'execute runs the replay and cannot be turned off again.
                  When false, the status only counts the selected rows and lists a
                  sample. Default: false.'
                type: boolean
              markFailed:
                description: 'markFailed selects waiting rows and marks them as FAILED,
                  so that you can list, correct or discard them. Requires selection.topics.
                  Default: false.'
                type: boolean
              reason:
                description: reason explains why the replay is needed. It is stored
                  in the audit table.
                maxLength: 500
                minLength: 1
                type: string
              relay:
                description: relay names the OutboxRelay, in the same namespace, whose
                  table contains the rows.
                properties:
                  name:
                    description: name is the object's name.
                    maxLength: 253
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'write the name of an object in this namespace: lower
                        case letters, digits, ''-'' and ''.'''
                      rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                required:
                - name
                type: object
              republish:
                description: 'republish selects SENT rows instead of FAILED ones,
                  and publishes them again. Default: false.'
                type: boolean
              requestedBy:
                description: requestedBy names the requester. It is stored in the
                  audit table and is not verified.
                maxLength: 200
                minLength: 1
                type: string
              rowsPerSecond:
                description: 'rowsPerSecond limits the replay rate. A change applies
                  at the next start. Default: 500.'
                format: int32
                maximum: 100000
                minimum: 1
                type: integer
              selection:
                description: selection filters the rows. A row must match every filter
                  that is set.
                properties:
                  errorPattern:
                    description: 'errorPattern is an SQL LIKE pattern for the recorded
                      error: % matches any text and _ one character. Default: any
                      error.'
                    maxLength: 200
                    minLength: 1
                    type: string
                  failedBefore:
                    description: failedBefore selects rows that became FAILED (or
                      SENT, with republish) before this time on the database's clock,
                      such as 2026-12-01T10:00:00Z. It keeps out failures that occur
                      after you review the dry run. Set this or until.
                    format: date-time
                    type: string
                    x-kubernetes-validations:
                    - message: write a time as 2026-12-01T10:00:00Z
                      rule: self.getFullYear() >= 0
                  ids:
                    description: 'ids selects rows by primary key, written as text.
                      Default: all rows.'
                    items:
                      maxLength: 200
                      minLength: 1
                      type: string
                    maxItems: 500
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                  keys:
                    description: 'keys selects rows by event key. Default: all keys.'
                    items:
                      maxLength: 500
                      minLength: 1
                      type: string
                    maxItems: 100
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                  limit:
                    description: 'limit is the maximum number of rows, oldest first.
                      Default: 100000.'
                    format: int64
                    maximum: 10000000
                    minimum: 1
                    type: integer
                  since:
                    description: 'since is the inclusive start of the time range that
                      ends at until. Default: any time.'
                    format: date-time
                    type: string
                    x-kubernetes-validations:
                    - message: write a time as 2026-12-01T10:00:00Z
                      rule: self.getFullYear() >= 0
                  topics:
                    description: 'topics selects rows by topic. Rows without a topic
                      of their own count as the fleet''s topic. Default: all topics.'
                    items:
                      maxLength: 500
                      minLength: 1
                      type: string
                    maxItems: 100
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                  until:
                    description: until selects rows that became FAILED (SENT with
                      republish, or were created with markFailed) before this time.
                      Use it instead of failedBefore when you set topics or since.
                    format: date-time
                    type: string
                    x-kubernetes-validations:
                    - message: write a time as 2026-12-01T10:00:00Z
                      rule: self.getFullYear() >= 0
                type: object
                x-kubernetes-validations:
                - message: write one of failedBefore and until
                  rule: has(self.failedBefore) != has(self.until)
                - message: with topics or since, write until in place of failedBefore
                  rule: '!(has(self.failedBefore) && (has(self.topics) || has(self.since)))'
                - message: since must be before until
                  rule: '!has(self.since) || !has(self.until) || self.since < self.until'
              suspend:
                description: 'suspend stops the replay after the current batch. Set
                  it to false to resume. Default: false.'
                type: boolean
            required:
            - reason
            - relay
            - requestedBy
            - selection
            type: object
            x-kubernetes-validations:
            - message: 'relay, selection, republish, reason and requestedBy are immutable:
                write another OutboxReplay instead'
              rule: self.relay == oldSelf.relay && self.selection == oldSelf.selection
                && self.reason == oldSelf.reason && self.requestedBy == oldSelf.requestedBy
                && has(self.republish) == has(oldSelf.republish) && (!has(self.republish)
                || self.republish == oldSelf.republish)
            - message: 'execute cannot be turned off: write suspend: true to stop'
              rule: '!(has(oldSelf.execute) && oldSelf.execute) || (has(self.execute)
                && self.execute)'
            - message: 'discard is immutable: write another OutboxReplay instead'
              rule: self.?discard.orValue(false) == oldSelf.?discard.orValue(false)
            - message: 'only FAILED events can be discarded: write one of discard
                and republish'
              rule: '!(self.?discard.orValue(false) && self.?republish.orValue(false))'
            - message: 'markFailed is immutable: write another OutboxReplay instead'
              rule: self.?markFailed.orValue(false) == oldSelf.?markFailed.orValue(false)
            - message: write one of markFailed, discard and republish
              rule: '!(self.?markFailed.orValue(false) && (self.?discard.orValue(false)
                || self.?republish.orValue(false)))'
            - message: 'markFailed needs selection.topics: name the wrong topic'
              rule: '!self.?markFailed.orValue(false) || has(self.selection.topics)'
          status:
            default:
              observedGeneration: -1
            description: status is the progress of the replay. A missing value means
              unknown rather than zero.
            properties:
              conditions:
                description: conditions are Ready (True once the dry run or replay
                  has finished, with the result as its reason), Complete (True when
                  no row remains), Reconciling and Stalled.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: lastTransitionTime is the last time the condition
                        transitioned from one status to another. This should be when
                        the underlying condition changed.  If that is not known, then
                        using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: message is a human readable message indicating
                        details about the transition. This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: observedGeneration represents the .metadata.generation
                        that the condition was set based upon. For instance, if .metadata.generation
                        is currently 12, but the .status.conditions[x].observedGeneration
                        is 9, the condition is out of date with respect to the current
                        state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: reason contains a programmatic identifier indicating
                        the reason for the condition's last transition. Producers
                        of specific condition types may define expected values and
                        meanings for this field, and whether the values are considered
                        a guaranteed API. The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              discarded:
                description: discarded is the number of rows discarded, with spec.discard.
                format: int64
                type: integer
              failedAgain:
                description: failedAgain is the number of requeued rows that were
                  FAILED again when the replay ended. It watches them for up to 30
                  seconds.
                format: int64
                type: integer
              finishedAt:
                description: finishedAt is when execution ended. A dry run does not
                  set it.
                format: date-time
                type: string
              marked:
                description: marked is the number of rows marked as FAILED, with spec.markFailed.
                format: int64
                type: integer
              observedGeneration:
                description: observedGeneration is the last reconciled generation,
                  or -1 before the first reconcile.
                format: int64
                type: integer
              pending:
                description: pending is the number of requeued rows that were neither
                  published nor FAILED when the replay ended. They can still fail.
                format: int64
                type: integer
              replayed:
                description: replayed is the number of rows that this replay has requeued.
                format: int64
                type: integer
              request:
                description: request is the hash that identifies this replay in the
                  audit table.
                maxLength: 64
                type: string
              sample:
                description: sample lists the primary keys of the first 20 selected
                  rows, or fewer if the keys are long.
                items:
                  maxLength: 200
                  type: string
                maxItems: 20
                type: array
                x-kubernetes-list-type: atomic
              selected:
                description: selected is the number of matching rows, up to selection.limit.
                  It never falls below the count of the dry run.
                format: int64
                type: integer
              skipped:
                description: skipped is the number of selected rows that had changed
                  since they were counted, for example because someone else replayed
                  or discarded them after the dry run.
                format: int64
                type: integer
              startedAt:
                description: startedAt is when execution first started. A dry run
                  does not set it.
                format: date-time
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: 'metadata.name: use at most 50 characters and ''-'' in place of
            ''.'', because a Job and its pod are named after it'
          rule: size(self.metadata.name) <= 50 && !self.metadata.name.contains('.')
    served: true
    storage: true
    subresources:
      status: {}
