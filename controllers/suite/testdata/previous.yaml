---
apiVersion: outbox.relayfleet.io/v1alpha1
kind: OutboxRelay
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  generation: 1
  managedFields:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    fieldsType: FieldsV1
    fieldsV1:
      f:status:
        f:conditions:
          .: {}
          k:{"type":"Available"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"BacklogKnown"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"BacklogWithinTarget"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"BrokerReachable"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"DatabaseReachable"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"FailedEvents"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"LeaseSafe"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"Publishing"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"Ready"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"ScalingActive"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"ScalingLimited"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"SchemaValid"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"TableOwned"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
        f:history: {}
        f:image: {}
        f:observedGeneration: {}
        f:readyReplicas: {}
        f:replicas: {}
        f:scaling:
          .: {}
          f:desiredReplicas: {}
          f:effective:
            .: {}
            f:catchUpSeconds: {}
            f:cooldownSeconds: {}
            f:maxReplicas: {}
            f:minReplicas: {}
            f:mode: {}
            f:onIneffectiveScaleUp: {}
            f:scaleDownWindowSeconds: {}
            f:scaleUpWindowSeconds: {}
            f:targetBacklogAgeSeconds: {}
            f:utilizationPercent: {}
          f:historyCompleteAt: {}
          f:message: {}
          f:reason: {}
          f:recommendedReplicas: {}
        f:selector: {}
        f:summary:
          .: {}
          f:ordering: {}
          f:reason: {}
          f:state: {}
    manager: relayfleet-controller
    operation: Update
    subresource: status
    time: "2027-01-05T16:39:46Z"
  - apiVersion: outbox.relayfleet.io/v1alpha1
    fieldsType: FieldsV1
    fieldsV1:
      f:spec:
        .: {}
        f:database:
          .: {}
          f:uriFrom:
            .: {}
            f:secretKeyRef:
              .: {}
              f:key: {}
              f:name: {}
        f:destination:
          .: {}
          f:protect: {}
        f:kafka:
          .: {}
          f:bootstrapServers: {}
          f:compression: {}
        f:mapping:
          .: {}
          f:preset: {}
        f:ordering:
          .: {}
          f:mode: {}
        f:suspend: {}
        f:table: {}
        f:topic: {}
    manager: suite.test
    operation: Update
    time: "2027-01-05T16:39:46Z"
  name: asleep
  namespace: previous
  uid: 8e7f4866-fdba-4e86-9e01-43543575ee6f
spec:
  database:
    uriFrom:
      secretKeyRef:
        key: uri
        name: orders-db-app
  destination:
    protect: false
  kafka:
    bootstrapServers:
    - kafka:9092
    compression: LZ4
  mapping:
    preset: Relayfleet
  ordering:
    mode: None
  suspend: true
  table: outbox
  topic: orders.events
status:
  conditions:
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: 'spec.suspend is true: no relay runs and nothing is published'
    observedGeneration: 1
    reason: Suspended
    status: "True"
    type: Ready
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has checked this yet
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: DatabaseReachable
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has checked this yet
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: SchemaValid
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has checked yet which fleet owns the table
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: TableOwned
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has checked this yet
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: BrokerReachable
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: the fleet is suspended
    observedGeneration: 1
    reason: Suspended
    status: Unknown
    type: Publishing
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay is running to sample the backlog
    observedGeneration: 1
    reason: Suspended
    status: Unknown
    type: BacklogKnown
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has sampled the backlog recently
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: BacklogWithinTarget
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has sampled the backlog recently
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: FailedEvents
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: 'spec.suspend is true: the fleet is scaled to zero'
    observedGeneration: 1
    reason: Suspended
    status: "False"
    type: ScalingActive
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no limit applies to the recommended size
    observedGeneration: 1
    reason: WithinLimits
    status: "False"
    type: ScalingLimited
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has reported latencies yet
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: LeaseSafe
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: the fleet is scaled to zero
    observedGeneration: 1
    reason: Suspended
    status: "True"
    type: Available
  history:
  - readyReplicas: 0
    time: "2027-01-05T16:39:46Z"
  image: relayfleet:previous
  observedGeneration: 1
  readyReplicas: 0
  replicas: 0
  scaling:
    desiredReplicas: 0
    effective:
      catchUpSeconds: 300
      cooldownSeconds: 60
      maxReplicas: 10
      minReplicas: 1
      mode: Auto
      onIneffectiveScaleUp: Revert
      scaleDownWindowSeconds: 300
      scaleUpWindowSeconds: 30
      targetBacklogAgeSeconds: 30
      utilizationPercent: 80
    historyCompleteAt: "2027-01-05T16:44:46Z"
    message: 'spec.suspend is true: no relay runs and nothing is published'
    reason: Suspended
    recommendedReplicas: 0
  selector: app.kubernetes.io/component=relay,app.kubernetes.io/instance=asleep,app.kubernetes.io/name=relayfleet
  summary:
    ordering: None
    reason: Suspended
    state: Suspended
---
apiVersion: outbox.relayfleet.io/v1alpha1
kind: OutboxRelay
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  generation: 1
  managedFields:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    fieldsType: FieldsV1
    fieldsV1:
      f:status:
        f:conditions:
          .: {}
          k:{"type":"Available"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"BacklogKnown"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"BacklogWithinTarget"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"BrokerReachable"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"DatabaseReachable"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"FailedEvents"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"KeyOrderKept"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"LeaseSafe"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"Publishing"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"Ready"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"ScalingActive"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"ScalingLimited"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"SchemaValid"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"TableOwned"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
        f:history: {}
        f:image: {}
        f:observedGeneration: {}
        f:readyReplicas: {}
        f:replicas: {}
        f:scaling:
          .: {}
          f:desiredReplicas: {}
          f:effective:
            .: {}
            f:catchUpSeconds: {}
            f:cooldownSeconds: {}
            f:maxReplicas: {}
            f:minReplicas: {}
            f:mode: {}
            f:onIneffectiveScaleUp: {}
            f:scaleDownWindowSeconds: {}
            f:scaleUpWindowSeconds: {}
            f:targetBacklogAgeSeconds: {}
            f:utilizationPercent: {}
          f:historyCompleteAt: {}
          f:message: {}
          f:reason: {}
          f:recommendedReplicas: {}
        f:selector: {}
        f:summary:
          .: {}
          f:ordering: {}
          f:reason: {}
          f:state: {}
    manager: relayfleet-controller
    operation: Update
    subresource: status
    time: "2027-01-05T16:39:46Z"
  - apiVersion: outbox.relayfleet.io/v1alpha1
    fieldsType: FieldsV1
    fieldsV1:
      f:spec:
        .: {}
        f:database:
          .: {}
          f:uriFrom:
            .: {}
            f:secretKeyRef:
              .: {}
              f:key: {}
              f:name: {}
        f:destination:
          .: {}
          f:protect: {}
        f:kafka:
          .: {}
          f:bootstrapServers: {}
          f:compression: {}
        f:mapping:
          .: {}
          f:preset: {}
        f:networkPolicy:
          .: {}
          f:mode: {}
        f:ordering:
          .: {}
          f:mode: {}
        f:pod:
          .: {}
          f:annotations:
            .: {}
            f:example.com/cost: {}
          f:labels:
            .: {}
            f:team: {}
          f:resources:
            .: {}
            f:requests:
              .: {}
              f:memory: {}
        f:replicas: {}
        f:scaling:
          .: {}
          f:mode: {}
        f:table: {}
        f:topic: {}
    manager: suite.test
    operation: Update
    time: "2027-01-05T16:39:46Z"
  name: by-hand
  namespace: previous
  uid: f0ceb0d8-d96b-4675-9413-8d115390ac87
spec:
  database:
    uriFrom:
      secretKeyRef:
        key: uri
        name: orders-db-app
  destination:
    protect: false
  kafka:
    bootstrapServers:
    - kafka:9092
    compression: LZ4
  mapping:
    preset: Relayfleet
  networkPolicy:
    mode: Create
  ordering:
    mode: Key
  pod:
    annotations:
      example.com/cost: "42"
    labels:
      team: billing
    resources:
      requests:
        memory: 256Mi
  replicas: 3
  scaling:
    mode: Manual
  table: billing.outbox
  topic: orders.events
status:
  conditions:
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: relays are running
    observedGeneration: 1
    reason: RelaysRunning
    status: "True"
    type: Ready
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has checked this yet
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: DatabaseReachable
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has checked this yet
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: SchemaValid
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has checked yet which fleet owns the table
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: TableOwned
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has checked this yet
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: BrokerReachable
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has reported yet whether events are being published
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: Publishing
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay is running yet
    observedGeneration: 1
    reason: WaitingForRelays
    status: Unknown
    type: BacklogKnown
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has sampled the backlog recently
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: BacklogWithinTarget
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has sampled the backlog recently
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: FailedEvents
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: spec.replicas sets the number of relays
    observedGeneration: 1
    reason: Manual
    status: "True"
    type: ScalingActive
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no limit applies to the recommended size
    observedGeneration: 1
    reason: WithinLimits
    status: "False"
    type: ScalingLimited
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has reported latencies yet
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: LeaseSafe
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has reported yet how many partitions topic "orders.events" has
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: KeyOrderKept
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: at least one relay is ready
    observedGeneration: 1
    reason: RelaysRunning
    status: "True"
    type: Available
  history:
  - readyReplicas: 3
    time: "2027-01-05T16:39:46Z"
  image: relayfleet:previous
  observedGeneration: 1
  readyReplicas: 3
  replicas: 3
  scaling:
    desiredReplicas: 3
    effective:
      catchUpSeconds: 300
      cooldownSeconds: 60
      maxReplicas: 10
      minReplicas: 1
      mode: Manual
      onIneffectiveScaleUp: Revert
      scaleDownWindowSeconds: 300
      scaleUpWindowSeconds: 30
      targetBacklogAgeSeconds: 30
      utilizationPercent: 80
    historyCompleteAt: "2027-01-05T16:44:46Z"
    message: 'scaling mode Manual: spec.replicas is 3'
    reason: Manual
    recommendedReplicas: 3
  selector: app.kubernetes.io/component=relay,app.kubernetes.io/instance=by-hand,app.kubernetes.io/name=relayfleet
  summary:
    ordering: Key
    reason: NotReported
    state: Unknown
---
apiVersion: outbox.relayfleet.io/v1alpha1
kind: OutboxRelay
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  generation: 1
  managedFields:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    fieldsType: FieldsV1
    fieldsV1:
      f:spec:
        .: {}
        f:database:
          .: {}
          f:uriFrom:
            .: {}
            f:secretKeyRef:
              .: {}
              f:key: {}
              f:name: {}
        f:destination:
          .: {}
          f:protect: {}
        f:kafka:
          .: {}
          f:bootstrapServers: {}
          f:compression: {}
        f:mapping:
          .: {}
          f:preset: {}
        f:ordering:
          .: {}
          f:mode: {}
        f:scaling:
          .: {}
          f:cooldownSeconds: {}
          f:maxReplicas: {}
          f:onIneffectiveScaleUp: {}
          f:scaleDownWindowSeconds: {}
          f:scaleUpWindowSeconds: {}
        f:table: {}
        f:topic: {}
    manager: suite.test
    operation: Update
    time: "2027-01-05T16:39:46Z"
  - apiVersion: outbox.relayfleet.io/v1alpha1
    fieldsType: FieldsV1
    fieldsV1:
      f:status:
        f:backlog:
          .: {}
          f:countLimit: {}
          f:eligible: {}
          f:expiredLeases: {}
          f:failed: {}
          f:inFlight: {}
          f:oldestEligibleAgeSeconds: {}
          f:oldestUnsentAgeSeconds: {}
          f:publishedPerMinute: {}
          f:reclaimedPerMinute: {}
          f:rejectedStalePerMinute: {}
          f:sampledAt: {}
        f:conditions:
          .: {}
          k:{"type":"Available"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"BacklogKnown"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"BacklogWithinTarget"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"BrokerReachable"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"DatabaseReachable"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"FailedEvents"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"LeaseSafe"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"Publishing"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"Ready"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"ScalingActive"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"ScalingLimited"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"SchemaValid"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"TableOwned"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
        f:history: {}
        f:image: {}
        f:observedGeneration: {}
        f:readyReplicas: {}
        f:replicas: {}
        f:scaling:
          .: {}
          f:desiredReplicas: {}
          f:effective:
            .: {}
            f:catchUpSeconds: {}
            f:cooldownSeconds: {}
            f:maxReplicas: {}
            f:minReplicas: {}
            f:mode: {}
            f:onIneffectiveScaleUp: {}
            f:scaleDownWindowSeconds: {}
            f:scaleUpWindowSeconds: {}
            f:targetBacklogAgeSeconds: {}
            f:utilizationPercent: {}
          f:lastScaleFrom: {}
          f:lastScaleTime: {}
          f:lastScaleTo: {}
          f:limitedBy: {}
          f:message: {}
          f:reason: {}
          f:recent: {}
          f:recommendedReplicas: {}
        f:selector: {}
        f:summary:
          .: {}
          f:lagSeconds: {}
          f:oldestUnsentSeconds: {}
          f:ordering: {}
          f:reason: {}
          f:state: {}
    manager: relayfleet-controller
    operation: Update
    subresource: status
    time: "2027-01-05T16:40:00Z"
  name: orders
  namespace: previous
  uid: 5f5f3369-d3e5-4523-b64d-fd95fbc46488
spec:
  database:
    uriFrom:
      secretKeyRef:
        key: uri
        name: orders-db-app
  destination:
    protect: false
  kafka:
    bootstrapServers:
    - kafka:9092
    compression: LZ4
  mapping:
    preset: Relayfleet
  ordering:
    mode: None
  scaling:
    cooldownSeconds: 0
    maxReplicas: 7
    onIneffectiveScaleUp: Ignore
    scaleDownWindowSeconds: 10
    scaleUpWindowSeconds: 0
  table: outbox
  topic: orders.events
status:
  backlog:
    countLimit: 10000
    eligible: 3
    expiredLeases: 0
    failed: 0
    inFlight: 0
    oldestEligibleAgeSeconds: 90
    oldestUnsentAgeSeconds: 2
    publishedPerMinute: 0
    reclaimedPerMinute: 0
    rejectedStalePerMinute: 0
    sampledAt: "2027-01-05T16:40:00Z"
  conditions:
  - lastTransitionTime: "2027-01-05T16:39:47Z"
    message: relays are running
    observedGeneration: 1
    reason: RelaysRunning
    status: "True"
    type: Ready
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: the relays can use the database
    observedGeneration: 1
    reason: Reachable
    status: "True"
    type: DatabaseReachable
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: table "public.outbox" can serve as an outbox
    observedGeneration: 1
    reason: Valid
    status: "True"
    type: SchemaValid
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no other fleet works on table "public.outbox"
    observedGeneration: 1
    reason: Owned
    status: "True"
    type: TableOwned
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: the relays can publish to topic "orders.events"
    observedGeneration: 1
    reason: Reachable
    status: "True"
    type: BrokerReachable
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has reported yet whether events are being published
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: Publishing
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: a relay has sampled the backlog recently
    observedGeneration: 1
    reason: Sampled
    status: "True"
    type: BacklogKnown
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: the backlog age has exceeded the target of 30 s; this clears when it
      is down to 15 s
    observedGeneration: 1
    reason: BacklogOverTarget
    status: "False"
    type: BacklogWithinTarget
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no row is FAILED
    observedGeneration: 1
    reason: NoFailedEvents
    status: "False"
    type: FailedEvents
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: the number of relays follows the backlog
    observedGeneration: 1
    reason: FollowingBacklog
    status: "True"
    type: ScalingActive
  - lastTransitionTime: "2027-01-05T16:40:00Z"
    message: a limit overrides the recommended number of relays, which is in status.scaling.recommendedReplicas
    observedGeneration: 1
    reason: MaxReplicas
    status: "True"
    type: ScalingLimited
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has reported latencies yet
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: LeaseSafe
  - lastTransitionTime: "2027-01-05T16:39:47Z"
    message: at least one relay is ready
    observedGeneration: 1
    reason: RelaysRunning
    status: "True"
    type: Available
  history:
  - ageSeconds: 90
    publishedPerMinute: 0
    readyReplicas: 0
    time: "2027-01-05T16:39:46Z"
  - ageSeconds: 90
    publishedPerMinute: 0
    readyReplicas: 2
    time: "2027-01-05T16:39:47Z"
  - ageSeconds: 90
    publishedPerMinute: 0
    readyReplicas: 4
    time: "2027-01-05T16:39:50Z"
  - ageSeconds: 90
    publishedPerMinute: 0
    readyReplicas: 7
    time: "2027-01-05T16:39:55Z"
  - ageSeconds: 90
    publishedPerMinute: 0
    readyReplicas: 7
    time: "2027-01-05T16:40:00Z"
  image: relayfleet:previous
  observedGeneration: 1
  readyReplicas: 7
  replicas: 7
  scaling:
    desiredReplicas: 7
    effective:
      catchUpSeconds: 300
      cooldownSeconds: 0
      maxReplicas: 7
      minReplicas: 1
      mode: Auto
      onIneffectiveScaleUp: Ignore
      scaleDownWindowSeconds: 10
      scaleUpWindowSeconds: 0
      targetBacklogAgeSeconds: 30
      utilizationPercent: 80
    lastScaleFrom: 4
    lastScaleTime: "2027-01-05T16:39:55Z"
    lastScaleTo: 7
    limitedBy: MaxReplicas
    message: the size stays 7 (backlog age 90 s, target 30 s); limited to the maximum
      of 7
    reason: BacklogOverTarget
    recent:
    - from: 4
      reason: BacklogOverTarget
      time: "2027-01-05T16:39:55Z"
      to: 7
    - from: 2
      reason: BacklogOverTarget
      time: "2027-01-05T16:39:50Z"
      to: 4
    - from: 1
      reason: BacklogOverTarget
      time: "2027-01-05T16:39:47Z"
      to: 2
    recommendedReplicas: 14
  selector: app.kubernetes.io/component=relay,app.kubernetes.io/instance=orders,app.kubernetes.io/name=relayfleet
  summary:
    lagSeconds: 90
    oldestUnsentSeconds: 2
    ordering: None
    reason: BacklogOverTarget
    state: Behind
---
apiVersion: outbox.relayfleet.io/v1alpha1
kind: OutboxRelay
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  generation: 1
  managedFields:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    fieldsType: FieldsV1
    fieldsV1:
      f:spec:
        .: {}
        f:database:
          .: {}
          f:uriFrom:
            .: {}
            f:secretKeyRef:
              .: {}
              f:key: {}
              f:name: {}
        f:destination:
          .: {}
          f:protect: {}
        f:image: {}
        f:kafka:
          .: {}
          f:bootstrapServers: {}
          f:compression: {}
        f:mapping:
          .: {}
          f:preset: {}
        f:table: {}
        f:topic: {}
    manager: suite.test
    operation: Update
    time: "2027-01-05T16:39:46Z"
  - apiVersion: outbox.relayfleet.io/v1alpha1
    fieldsType: FieldsV1
    fieldsV1:
      f:status:
        f:conditions:
          .: {}
          k:{"type":"Available"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"BacklogKnown"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"BacklogWithinTarget"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"BrokerReachable"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"DatabaseReachable"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"FailedEvents"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"LeaseSafe"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"Publishing"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"Ready"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"ScalingActive"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"ScalingLimited"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"SchemaValid"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"TableOwned"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
        f:history: {}
        f:image: {}
        f:observedGeneration: {}
        f:readyReplicas: {}
        f:replicas: {}
        f:scaling:
          .: {}
          f:desiredReplicas: {}
          f:effective:
            .: {}
            f:catchUpSeconds: {}
            f:cooldownSeconds: {}
            f:maxReplicas: {}
            f:minReplicas: {}
            f:mode: {}
            f:onIneffectiveScaleUp: {}
            f:scaleDownWindowSeconds: {}
            f:scaleUpWindowSeconds: {}
            f:targetBacklogAgeSeconds: {}
            f:utilizationPercent: {}
          f:historyCompleteAt: {}
          f:message: {}
          f:reason: {}
          f:recommendedReplicas: {}
        f:selector: {}
        f:summary:
          .: {}
          f:ordering: {}
          f:reason: {}
          f:state: {}
    manager: relayfleet-controller
    operation: Update
    subresource: status
    time: "2027-01-05T16:39:47Z"
  name: pinned
  namespace: previous
  uid: 9a946173-c6c6-4fbd-aa0b-8ce6292cee28
spec:
  database:
    uriFrom:
      secretKeyRef:
        key: uri
        name: orders-db-app
  destination:
    protect: false
  image: relayfleet:pinned
  kafka:
    bootstrapServers:
    - kafka:9092
    compression: LZ4
  mapping:
    preset: Relayfleet
  table: outbox
  topic: orders.events
status:
  conditions:
  - lastTransitionTime: "2027-01-05T16:39:47Z"
    message: relays are running
    observedGeneration: 1
    reason: RelaysRunning
    status: "True"
    type: Ready
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has checked this yet
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: DatabaseReachable
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has checked this yet
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: SchemaValid
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has checked yet which fleet owns the table
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: TableOwned
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has checked this yet
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: BrokerReachable
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has reported yet whether events are being published
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: Publishing
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay is running yet
    observedGeneration: 1
    reason: WaitingForRelays
    status: Unknown
    type: BacklogKnown
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has sampled the backlog recently
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: BacklogWithinTarget
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has sampled the backlog recently
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: FailedEvents
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: scaling is paused, because no relay has reported the backlog recently
    observedGeneration: 1
    reason: SampleUnavailable
    status: Unknown
    type: ScalingActive
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no limit applies to the recommended size
    observedGeneration: 1
    reason: WithinLimits
    status: "False"
    type: ScalingLimited
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has reported latencies yet
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: LeaseSafe
  - lastTransitionTime: "2027-01-05T16:39:47Z"
    message: at least one relay is ready
    observedGeneration: 1
    reason: RelaysRunning
    status: "True"
    type: Available
  history:
  - readyReplicas: 0
    time: "2027-01-05T16:39:46Z"
  - readyReplicas: 1
    time: "2027-01-05T16:39:47Z"
  image: relayfleet:pinned
  observedGeneration: 1
  readyReplicas: 1
  replicas: 1
  scaling:
    desiredReplicas: 1
    effective:
      catchUpSeconds: 300
      cooldownSeconds: 60
      maxReplicas: 10
      minReplicas: 1
      mode: Auto
      onIneffectiveScaleUp: Revert
      scaleDownWindowSeconds: 300
      scaleUpWindowSeconds: 30
      targetBacklogAgeSeconds: 30
      utilizationPercent: 80
    historyCompleteAt: "2027-01-05T16:44:46Z"
    message: 'no relay has reported the backlog in the last 15 s: the size stays 1'
    reason: SampleUnavailable
    recommendedReplicas: 1
  selector: app.kubernetes.io/component=relay,app.kubernetes.io/instance=pinned,app.kubernetes.io/name=relayfleet
  summary:
    ordering: None
    reason: NotReported
    state: Unknown
---
apiVersion: outbox.relayfleet.io/v1alpha1
kind: OutboxRelay
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  generation: 1
  managedFields:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    fieldsType: FieldsV1
    fieldsV1:
      f:spec:
        .: {}
        f:database:
          .: {}
          f:uriFrom:
            .: {}
            f:secretKeyRef:
              .: {}
              f:key: {}
              f:name: {}
        f:destination:
          .: {}
          f:protect: {}
        f:kafka:
          .: {}
          f:bootstrapServers: {}
          f:compression: {}
        f:mapping:
          .: {}
          f:preset: {}
        f:table: {}
        f:topic: {}
    manager: suite.test
    operation: Update
    time: "2027-01-05T16:39:46Z"
  - apiVersion: outbox.relayfleet.io/v1alpha1
    fieldsType: FieldsV1
    fieldsV1:
      f:status:
        f:conditions:
          .: {}
          k:{"type":"Available"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"BacklogKnown"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"BacklogWithinTarget"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"BrokerReachable"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"DatabaseReachable"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"FailedEvents"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"KeyOrderKept"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"LeaseSafe"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"Publishing"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"Ready"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"ScalingActive"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"ScalingLimited"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"SchemaValid"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
          k:{"type":"TableOwned"}:
            .: {}
            f:lastTransitionTime: {}
            f:message: {}
            f:observedGeneration: {}
            f:reason: {}
            f:status: {}
            f:type: {}
        f:history: {}
        f:image: {}
        f:observedGeneration: {}
        f:readyReplicas: {}
        f:replicas: {}
        f:scaling:
          .: {}
          f:desiredReplicas: {}
          f:effective:
            .: {}
            f:catchUpSeconds: {}
            f:cooldownSeconds: {}
            f:maxReplicas: {}
            f:minReplicas: {}
            f:mode: {}
            f:onIneffectiveScaleUp: {}
            f:scaleDownWindowSeconds: {}
            f:scaleUpWindowSeconds: {}
            f:targetBacklogAgeSeconds: {}
            f:utilizationPercent: {}
          f:historyCompleteAt: {}
          f:message: {}
          f:reason: {}
          f:recommendedReplicas: {}
        f:selector: {}
        f:summary:
          .: {}
          f:ordering: {}
          f:reason: {}
          f:state: {}
    manager: relayfleet-controller
    operation: Update
    subresource: status
    time: "2027-01-05T16:39:47Z"
  name: queue
  namespace: previous
  uid: d47ac75a-3124-4d5e-a877-d9fcb0e8443a
spec:
  database:
    uriFrom:
      secretKeyRef:
        key: uri
        name: orders-db-app
  destination:
    protect: true
  kafka:
    bootstrapServers:
    - kafka:9092
    compression: LZ4
  mapping:
    preset: Queue
  table: queue
  topic: orders.events
status:
  conditions:
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: relays are running
    observedGeneration: 1
    reason: RelaysRunning
    status: "True"
    type: Ready
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has checked this yet
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: DatabaseReachable
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has checked this yet
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: SchemaValid
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has checked yet which fleet owns the table
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: TableOwned
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has checked this yet
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: BrokerReachable
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has reported yet whether events are being published
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: Publishing
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay is running yet
    observedGeneration: 1
    reason: WaitingForRelays
    status: Unknown
    type: BacklogKnown
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has sampled the backlog recently
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: BacklogWithinTarget
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has sampled the backlog recently
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: FailedEvents
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: scaling is paused, because no relay has reported the backlog recently
    observedGeneration: 1
    reason: SampleUnavailable
    status: Unknown
    type: ScalingActive
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no limit applies to the recommended size
    observedGeneration: 1
    reason: WithinLimits
    status: "False"
    type: ScalingLimited
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has reported latencies yet
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: LeaseSafe
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: no relay has reported yet how many partitions topic "orders.events" has
    observedGeneration: 1
    reason: NotReported
    status: Unknown
    type: KeyOrderKept
  - lastTransitionTime: "2027-01-05T16:39:46Z"
    message: at least one relay is ready
    observedGeneration: 1
    reason: RelaysRunning
    status: "True"
    type: Available
  history:
  - readyReplicas: 1
    time: "2027-01-05T16:39:46Z"
  image: relayfleet:previous
  observedGeneration: 1
  readyReplicas: 1
  replicas: 1
  scaling:
    desiredReplicas: 1
    effective:
      catchUpSeconds: 300
      cooldownSeconds: 60
      maxReplicas: 10
      minReplicas: 1
      mode: Auto
      onIneffectiveScaleUp: Revert
      scaleDownWindowSeconds: 300
      scaleUpWindowSeconds: 30
      targetBacklogAgeSeconds: 30
      utilizationPercent: 80
    historyCompleteAt: "2027-01-05T16:44:46Z"
    message: 'no relay has reported the backlog in the last 15 s: the size stays 1'
    reason: SampleUnavailable
    recommendedReplicas: 1
  selector: app.kubernetes.io/component=relay,app.kubernetes.io/instance=queue,app.kubernetes.io/name=relayfleet
  summary:
    ordering: Key
    reason: NotReported
    state: Unknown
---
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: asleep
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: v1
    fieldsType: FieldsV1
    fieldsV1:
      f:automountServiceAccountToken: {}
      f:metadata:
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"8e7f4866-fdba-4e86-9e01-43543575ee6f"}: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  name: asleep-relay
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: asleep
    uid: 8e7f4866-fdba-4e86-9e01-43543575ee6f
  uid: 79590ea2-09ff-4997-94aa-8e07f65d89f2
---
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: by-hand
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: v1
    fieldsType: FieldsV1
    fieldsV1:
      f:automountServiceAccountToken: {}
      f:metadata:
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"f0ceb0d8-d96b-4675-9413-8d115390ac87"}: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  name: by-hand-relay
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: by-hand
    uid: f0ceb0d8-d96b-4675-9413-8d115390ac87
  uid: bd36ff0e-cb87-48d3-ac70-fe68e0cf8081
---
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: v1
    fieldsType: FieldsV1
    fieldsV1:
      f:automountServiceAccountToken: {}
      f:metadata:
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"5f5f3369-d3e5-4523-b64d-fd95fbc46488"}: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  name: orders-relay
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: orders
    uid: 5f5f3369-d3e5-4523-b64d-fd95fbc46488
  uid: 62b90a5b-d487-4acd-a836-d9549062c179
---
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: pinned
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: v1
    fieldsType: FieldsV1
    fieldsV1:
      f:automountServiceAccountToken: {}
      f:metadata:
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"9a946173-c6c6-4fbd-aa0b-8ce6292cee28"}: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  name: pinned-relay
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: pinned
    uid: 9a946173-c6c6-4fbd-aa0b-8ce6292cee28
  uid: 9376eb0b-7462-4192-ab03-0ebc42362096
---
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: queue
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: v1
    fieldsType: FieldsV1
    fieldsV1:
      f:automountServiceAccountToken: {}
      f:metadata:
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"d47ac75a-3124-4d5e-a877-d9fcb0e8443a"}: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  name: queue-relay
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: queue
    uid: d47ac75a-3124-4d5e-a877-d9fcb0e8443a
  uid: 3ce3e7cb-1454-4c4b-82db-0cccd1becea4
---
apiVersion: v1
data:
  settings.yaml: |
    database:
      uriFile: /etc/relayfleet/database/uri
    fleet:
      name: asleep
      namespace: previous
      uid: 8e7f4866-fdba-4e86-9e01-43543575ee6f
    kafka:
      bootstrapServers:
      - kafka:9092
      compression: LZ4
    mapping:
      preset: Relayfleet
    ordering:
      mode: None
    table:
      name: outbox
      schema: public
    topic: orders.events
    version: 1
immutable: true
kind: ConfigMap
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: asleep
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: v1
    fieldsType: FieldsV1
    fieldsV1:
      f:data:
        f:settings.yaml: {}
      f:immutable: {}
      f:metadata:
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"8e7f4866-fdba-4e86-9e01-43543575ee6f"}: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  name: asleep-relay-1c60c56fc4
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: asleep
    uid: 8e7f4866-fdba-4e86-9e01-43543575ee6f
  uid: 622cdf0c-2f81-4fa9-bb30-4d65720a78e8
---
apiVersion: v1
data:
  settings.yaml: |
    database:
      uriFile: /etc/relayfleet/database/uri
    fleet:
      name: by-hand
      namespace: previous
      uid: f0ceb0d8-d96b-4675-9413-8d115390ac87
    kafka:
      bootstrapServers:
      - kafka:9092
      compression: LZ4
    mapping:
      preset: Relayfleet
    ordering:
      mode: Key
    table:
      name: outbox
      schema: billing
    topic: orders.events
    version: 1
immutable: true
kind: ConfigMap
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: by-hand
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: v1
    fieldsType: FieldsV1
    fieldsV1:
      f:data:
        f:settings.yaml: {}
      f:immutable: {}
      f:metadata:
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"f0ceb0d8-d96b-4675-9413-8d115390ac87"}: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  name: by-hand-relay-b593d467d3
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: by-hand
    uid: f0ceb0d8-d96b-4675-9413-8d115390ac87
  uid: ee5d9283-b6f2-4af7-a110-594de5dd30f7
---
apiVersion: v1
data:
  settings.yaml: |
    database:
      uriFile: /etc/relayfleet/database/uri
    fleet:
      name: orders
      namespace: previous
      uid: 5f5f3369-d3e5-4523-b64d-fd95fbc46488
    kafka:
      bootstrapServers:
      - kafka:9092
      compression: LZ4
    mapping:
      preset: Relayfleet
    ordering:
      mode: None
    table:
      name: outbox
      schema: public
    topic: orders.events
    version: 1
immutable: true
kind: ConfigMap
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: v1
    fieldsType: FieldsV1
    fieldsV1:
      f:data:
        f:settings.yaml: {}
      f:immutable: {}
      f:metadata:
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"5f5f3369-d3e5-4523-b64d-fd95fbc46488"}: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  name: orders-relay-7b6b5c3092
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: orders
    uid: 5f5f3369-d3e5-4523-b64d-fd95fbc46488
  uid: c5317c8f-72bd-4517-9bd8-207391b9cc02
---
apiVersion: v1
data:
  settings.yaml: |
    database:
      uriFile: /etc/relayfleet/database/uri
    fleet:
      name: pinned
      namespace: previous
      uid: 9a946173-c6c6-4fbd-aa0b-8ce6292cee28
    kafka:
      bootstrapServers:
      - kafka:9092
      compression: LZ4
    mapping:
      preset: Relayfleet
    table:
      name: outbox
      schema: public
    topic: orders.events
    version: 1
immutable: true
kind: ConfigMap
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: pinned
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: v1
    fieldsType: FieldsV1
    fieldsV1:
      f:data:
        f:settings.yaml: {}
      f:immutable: {}
      f:metadata:
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"9a946173-c6c6-4fbd-aa0b-8ce6292cee28"}: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  name: pinned-relay-581a3be5d0
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: pinned
    uid: 9a946173-c6c6-4fbd-aa0b-8ce6292cee28
  uid: 19db984c-08ca-486c-8798-9cf8b322673b
---
apiVersion: v1
data:
  settings.yaml: |
    database:
      uriFile: /etc/relayfleet/database/uri
    fleet:
      name: queue
      namespace: previous
      uid: d47ac75a-3124-4d5e-a877-d9fcb0e8443a
    kafka:
      bootstrapServers:
      - kafka:9092
      compression: LZ4
    mapping:
      preset: Queue
    table:
      name: queue
      schema: public
    topic: orders.events
    version: 1
immutable: true
kind: ConfigMap
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: queue
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: v1
    fieldsType: FieldsV1
    fieldsV1:
      f:data:
        f:settings.yaml: {}
      f:immutable: {}
      f:metadata:
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"d47ac75a-3124-4d5e-a877-d9fcb0e8443a"}: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  name: queue-relay-098c2cb745
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: queue
    uid: d47ac75a-3124-4d5e-a877-d9fcb0e8443a
  uid: 08453164-8c4a-4a25-b7a9-20ab6e8c7dad
---
apiVersion: apps/v1
kind: Deployment
metadata:
  annotations:
    outbox.relayfleet.io/made-from-spec: a85650b5d74a8e5e
    outbox.relayfleet.io/made-from-template: fc08e19a0909778c
  creationTimestamp: "2027-01-05T16:39:46Z"
  generation: 1
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: asleep
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: apps/v1
    fieldsType: FieldsV1
    fieldsV1:
      f:metadata:
        f:annotations:
          f:outbox.relayfleet.io/made-from-spec: {}
          f:outbox.relayfleet.io/made-from-template: {}
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"8e7f4866-fdba-4e86-9e01-43543575ee6f"}: {}
      f:spec:
        f:replicas: {}
        f:revisionHistoryLimit: {}
        f:selector: {}
        f:strategy:
          f:rollingUpdate:
            f:maxSurge: {}
            f:maxUnavailable: {}
          f:type: {}
        f:template:
          f:metadata:
            f:labels:
              f:app.kubernetes.io/component: {}
              f:app.kubernetes.io/instance: {}
              f:app.kubernetes.io/managed-by: {}
              f:app.kubernetes.io/name: {}
              f:app.kubernetes.io/part-of: {}
              f:outbox.relayfleet.io/resource-uid: {}
              f:outbox.relayfleet.io/revision: {}
          f:spec:
            f:automountServiceAccountToken: {}
            f:containers:
              k:{"name":"relay"}:
                .: {}
                f:args: {}
                f:env:
                  k:{"name":"GOMEMLIMIT"}:
                    .: {}
                    f:name: {}
                    f:value: {}
                  k:{"name":"POD_NAME"}:
                    .: {}
                    f:name: {}
                    f:valueFrom:
                      f:fieldRef: {}
                  k:{"name":"POD_UID"}:
                    .: {}
                    f:name: {}
                    f:valueFrom:
                      f:fieldRef: {}
                  k:{"name":"RELAYFLEET_POD_NAMESPACE"}:
                    .: {}
                    f:name: {}
                    f:valueFrom:
                      f:fieldRef: {}
                f:image: {}
                f:livenessProbe:
                  f:failureThreshold: {}
                  f:httpGet:
                    f:path: {}
                    f:port: {}
                  f:periodSeconds: {}
                  f:timeoutSeconds: {}
                f:name: {}
                f:ports:
                  k:{"containerPort":8080,"protocol":"TCP"}:
                    .: {}
                    f:containerPort: {}
                    f:name: {}
                    f:protocol: {}
                  k:{"containerPort":9090,"protocol":"TCP"}:
                    .: {}
                    f:containerPort: {}
                    f:name: {}
                    f:protocol: {}
                f:readinessProbe:
                  f:failureThreshold: {}
                  f:httpGet:
                    f:path: {}
                    f:port: {}
                  f:periodSeconds: {}
                  f:timeoutSeconds: {}
                f:resources:
                  f:limits:
                    f:memory: {}
                  f:requests:
                    f:cpu: {}
                    f:memory: {}
                f:securityContext:
                  f:allowPrivilegeEscalation: {}
                  f:capabilities:
                    f:drop: {}
                  f:readOnlyRootFilesystem: {}
                f:volumeMounts:
                  k:{"mountPath":"/etc/relayfleet/database"}:
                    .: {}
                    f:mountPath: {}
                    f:name: {}
                    f:readOnly: {}
                  k:{"mountPath":"/etc/relayfleet/settings"}:
                    .: {}
                    f:mountPath: {}
                    f:name: {}
                    f:readOnly: {}
            f:enableServiceLinks: {}
            f:nodeSelector: {}
            f:securityContext:
              f:runAsNonRoot: {}
              f:seccompProfile:
                f:type: {}
            f:serviceAccountName: {}
            f:terminationGracePeriodSeconds: {}
            f:topologySpreadConstraints:
              k:{"topologyKey":"kubernetes.io/hostname","whenUnsatisfiable":"ScheduleAnyway"}:
                .: {}
                f:labelSelector: {}
                f:maxSkew: {}
                f:topologyKey: {}
                f:whenUnsatisfiable: {}
              k:{"topologyKey":"topology.kubernetes.io/zone","whenUnsatisfiable":"ScheduleAnyway"}:
                .: {}
                f:labelSelector: {}
                f:maxSkew: {}
                f:topologyKey: {}
                f:whenUnsatisfiable: {}
            f:volumes:
              k:{"name":"database"}:
                .: {}
                f:name: {}
                f:projected:
                  f:sources: {}
              k:{"name":"settings"}:
                .: {}
                f:configMap:
                  f:name: {}
                f:name: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  - apiVersion: apps/v1
    fieldsType: FieldsV1
    fieldsV1:
      f:status:
        f:observedGeneration: {}
    manager: suite.test
    operation: Update
    subresource: status
    time: "2027-01-05T16:39:46Z"
  name: asleep-relay
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: asleep
    uid: 8e7f4866-fdba-4e86-9e01-43543575ee6f
  uid: 8b466f1a-a0c3-4ad7-bfe2-38a89aeecf9e
spec:
  progressDeadlineSeconds: 600
  replicas: 0
  revisionHistoryLimit: 2
  selector:
    matchLabels:
      app.kubernetes.io/component: relay
      app.kubernetes.io/instance: asleep
      app.kubernetes.io/name: relayfleet
  strategy:
    rollingUpdate:
      maxSurge: 25%
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      labels:
        app.kubernetes.io/component: relay
        app.kubernetes.io/instance: asleep
        app.kubernetes.io/managed-by: relayfleet-controller
        app.kubernetes.io/name: relayfleet
        app.kubernetes.io/part-of: relayfleet
        outbox.relayfleet.io/resource-uid: 8e7f4866-fdba-4e86-9e01-43543575ee6f
        outbox.relayfleet.io/revision: c408604064
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - relay
        - --config=/etc/relayfleet/settings/settings.yaml
        - --grace=30s
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.name
        - name: POD_UID
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.uid
        - name: RELAYFLEET_POD_NAMESPACE
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.namespace
        - name: GOMEMLIMIT
          value: "483183810"
        image: relayfleet:previous
        imagePullPolicy: IfNotPresent
        livenessProbe:
          failureThreshold: 3
          httpGet:
            path: /livez
            port: report
            scheme: HTTP
          periodSeconds: 10
          successThreshold: 1
          timeoutSeconds: 2
        name: relay
        ports:
        - containerPort: 8080
          name: report
          protocol: TCP
        - containerPort: 9090
          name: metrics
          protocol: TCP
        readinessProbe:
          failureThreshold: 3
          httpGet:
            path: /readyz
            port: report
            scheme: HTTP
          periodSeconds: 2
          successThreshold: 1
          timeoutSeconds: 2
        resources:
          limits:
            memory: 512Mi
          requests:
            cpu: 100m
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        terminationMessagePath: /dev/termination-log
        terminationMessagePolicy: File
        volumeMounts:
        - mountPath: /etc/relayfleet/settings
          name: settings
          readOnly: true
        - mountPath: /etc/relayfleet/database
          name: database
          readOnly: true
      dnsPolicy: ClusterFirst
      enableServiceLinks: false
      nodeSelector:
        kubernetes.io/os: linux
      restartPolicy: Always
      schedulerName: default-scheduler
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccount: asleep-relay
      serviceAccountName: asleep-relay
      terminationGracePeriodSeconds: 45
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: relay
            app.kubernetes.io/instance: asleep
            app.kubernetes.io/name: relayfleet
            outbox.relayfleet.io/revision: c408604064
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: relay
            app.kubernetes.io/instance: asleep
            app.kubernetes.io/name: relayfleet
            outbox.relayfleet.io/revision: c408604064
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - configMap:
          defaultMode: 420
          name: asleep-relay-1c60c56fc4
        name: settings
      - name: database
        projected:
          defaultMode: 420
          sources:
          - secret:
              items:
              - key: uri
                path: uri
              name: orders-db-app
              optional: true
status:
  observedGeneration: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  annotations:
    outbox.relayfleet.io/made-from-spec: aecafc854d5be9ef
    outbox.relayfleet.io/made-from-template: d0a4cddd71e278c6
  creationTimestamp: "2027-01-05T16:39:46Z"
  generation: 1
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: by-hand
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: apps/v1
    fieldsType: FieldsV1
    fieldsV1:
      f:metadata:
        f:annotations:
          f:outbox.relayfleet.io/made-from-spec: {}
          f:outbox.relayfleet.io/made-from-template: {}
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"f0ceb0d8-d96b-4675-9413-8d115390ac87"}: {}
      f:spec:
        f:replicas: {}
        f:revisionHistoryLimit: {}
        f:selector: {}
        f:strategy:
          f:rollingUpdate:
            f:maxSurge: {}
            f:maxUnavailable: {}
          f:type: {}
        f:template:
          f:metadata:
            f:annotations:
              f:example.com/cost: {}
            f:labels:
              f:app.kubernetes.io/component: {}
              f:app.kubernetes.io/instance: {}
              f:app.kubernetes.io/managed-by: {}
              f:app.kubernetes.io/name: {}
              f:app.kubernetes.io/part-of: {}
              f:outbox.relayfleet.io/resource-uid: {}
              f:outbox.relayfleet.io/revision: {}
              f:team: {}
          f:spec:
            f:automountServiceAccountToken: {}
            f:containers:
              k:{"name":"relay"}:
                .: {}
                f:args: {}
                f:env:
                  k:{"name":"POD_NAME"}:
                    .: {}
                    f:name: {}
                    f:valueFrom:
                      f:fieldRef: {}
                  k:{"name":"POD_UID"}:
                    .: {}
                    f:name: {}
                    f:valueFrom:
                      f:fieldRef: {}
                  k:{"name":"RELAYFLEET_POD_NAMESPACE"}:
                    .: {}
                    f:name: {}
                    f:valueFrom:
                      f:fieldRef: {}
                f:image: {}
                f:livenessProbe:
                  f:failureThreshold: {}
                  f:httpGet:
                    f:path: {}
                    f:port: {}
                  f:periodSeconds: {}
                  f:timeoutSeconds: {}
                f:name: {}
                f:ports:
                  k:{"containerPort":8080,"protocol":"TCP"}:
                    .: {}
                    f:containerPort: {}
                    f:name: {}
                    f:protocol: {}
                  k:{"containerPort":9090,"protocol":"TCP"}:
                    .: {}
                    f:containerPort: {}
                    f:name: {}
                    f:protocol: {}
                f:readinessProbe:
                  f:failureThreshold: {}
                  f:httpGet:
                    f:path: {}
                    f:port: {}
                  f:periodSeconds: {}
                  f:timeoutSeconds: {}
                f:resources:
                  f:limits: {}
                  f:requests:
                    f:cpu: {}
                    f:memory: {}
                f:securityContext:
                  f:allowPrivilegeEscalation: {}
                  f:capabilities:
                    f:drop: {}
                  f:readOnlyRootFilesystem: {}
                f:volumeMounts:
                  k:{"mountPath":"/etc/relayfleet/database"}:
                    .: {}
                    f:mountPath: {}
                    f:name: {}
                    f:readOnly: {}
                  k:{"mountPath":"/etc/relayfleet/settings"}:
                    .: {}
                    f:mountPath: {}
                    f:name: {}
                    f:readOnly: {}
            f:enableServiceLinks: {}
            f:nodeSelector: {}
            f:securityContext:
              f:runAsNonRoot: {}
              f:seccompProfile:
                f:type: {}
            f:serviceAccountName: {}
            f:terminationGracePeriodSeconds: {}
            f:topologySpreadConstraints:
              k:{"topologyKey":"kubernetes.io/hostname","whenUnsatisfiable":"ScheduleAnyway"}:
                .: {}
                f:labelSelector: {}
                f:maxSkew: {}
                f:topologyKey: {}
                f:whenUnsatisfiable: {}
              k:{"topologyKey":"topology.kubernetes.io/zone","whenUnsatisfiable":"ScheduleAnyway"}:
                .: {}
                f:labelSelector: {}
                f:maxSkew: {}
                f:topologyKey: {}
                f:whenUnsatisfiable: {}
            f:volumes:
              k:{"name":"database"}:
                .: {}
                f:name: {}
                f:projected:
                  f:sources: {}
              k:{"name":"settings"}:
                .: {}
                f:configMap:
                  f:name: {}
                f:name: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  - apiVersion: apps/v1
    fieldsType: FieldsV1
    fieldsV1:
      f:status:
        f:availableReplicas: {}
        f:observedGeneration: {}
        f:readyReplicas: {}
        f:replicas: {}
        f:updatedReplicas: {}
    manager: suite.test
    operation: Update
    subresource: status
    time: "2027-01-05T16:39:46Z"
  name: by-hand-relay
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: by-hand
    uid: f0ceb0d8-d96b-4675-9413-8d115390ac87
  uid: 5a423616-196c-4a2e-afe1-8604d725d472
spec:
  progressDeadlineSeconds: 600
  replicas: 3
  revisionHistoryLimit: 2
  selector:
    matchLabels:
      app.kubernetes.io/component: relay
      app.kubernetes.io/instance: by-hand
      app.kubernetes.io/name: relayfleet
  strategy:
    rollingUpdate:
      maxSurge: 25%
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      annotations:
        example.com/cost: "42"
      labels:
        app.kubernetes.io/component: relay
        app.kubernetes.io/instance: by-hand
        app.kubernetes.io/managed-by: relayfleet-controller
        app.kubernetes.io/name: relayfleet
        app.kubernetes.io/part-of: relayfleet
        outbox.relayfleet.io/resource-uid: f0ceb0d8-d96b-4675-9413-8d115390ac87
        outbox.relayfleet.io/revision: "0639328551"
        team: billing
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - relay
        - --config=/etc/relayfleet/settings/settings.yaml
        - --grace=30s
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.name
        - name: POD_UID
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.uid
        - name: RELAYFLEET_POD_NAMESPACE
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.namespace
        image: relayfleet:previous
        imagePullPolicy: IfNotPresent
        livenessProbe:
          failureThreshold: 3
          httpGet:
            path: /livez
            port: report
            scheme: HTTP
          periodSeconds: 10
          successThreshold: 1
          timeoutSeconds: 2
        name: relay
        ports:
        - containerPort: 8080
          name: report
          protocol: TCP
        - containerPort: 9090
          name: metrics
          protocol: TCP
        readinessProbe:
          failureThreshold: 3
          httpGet:
            path: /readyz
            port: report
            scheme: HTTP
          periodSeconds: 2
          successThreshold: 1
          timeoutSeconds: 2
        resources:
          requests:
            cpu: 100m
            memory: 256Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        terminationMessagePath: /dev/termination-log
        terminationMessagePolicy: File
        volumeMounts:
        - mountPath: /etc/relayfleet/settings
          name: settings
          readOnly: true
        - mountPath: /etc/relayfleet/database
          name: database
          readOnly: true
      dnsPolicy: ClusterFirst
      enableServiceLinks: false
      nodeSelector:
        kubernetes.io/os: linux
      restartPolicy: Always
      schedulerName: default-scheduler
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccount: by-hand-relay
      serviceAccountName: by-hand-relay
      terminationGracePeriodSeconds: 45
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: relay
            app.kubernetes.io/instance: by-hand
            app.kubernetes.io/name: relayfleet
            outbox.relayfleet.io/revision: "0639328551"
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: relay
            app.kubernetes.io/instance: by-hand
            app.kubernetes.io/name: relayfleet
            outbox.relayfleet.io/revision: "0639328551"
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - configMap:
          defaultMode: 420
          name: by-hand-relay-b593d467d3
        name: settings
      - name: database
        projected:
          defaultMode: 420
          sources:
          - secret:
              items:
              - key: uri
                path: uri
              name: orders-db-app
              optional: true
status:
  availableReplicas: 3
  observedGeneration: 1
  readyReplicas: 3
  replicas: 3
  updatedReplicas: 3
---
apiVersion: apps/v1
kind: Deployment
metadata:
  annotations:
    outbox.relayfleet.io/made-from-spec: a85650b5d74a8e5e
    outbox.relayfleet.io/made-from-template: 9af859fa6cd6b5fa
  creationTimestamp: "2027-01-05T16:39:46Z"
  generation: 4
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: apps/v1
    fieldsType: FieldsV1
    fieldsV1:
      f:metadata:
        f:annotations:
          f:outbox.relayfleet.io/made-from-spec: {}
          f:outbox.relayfleet.io/made-from-template: {}
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"5f5f3369-d3e5-4523-b64d-fd95fbc46488"}: {}
      f:spec:
        f:replicas: {}
        f:revisionHistoryLimit: {}
        f:selector: {}
        f:strategy:
          f:rollingUpdate:
            f:maxSurge: {}
            f:maxUnavailable: {}
          f:type: {}
        f:template:
          f:metadata:
            f:labels:
              f:app.kubernetes.io/component: {}
              f:app.kubernetes.io/instance: {}
              f:app.kubernetes.io/managed-by: {}
              f:app.kubernetes.io/name: {}
              f:app.kubernetes.io/part-of: {}
              f:outbox.relayfleet.io/resource-uid: {}
              f:outbox.relayfleet.io/revision: {}
          f:spec:
            f:automountServiceAccountToken: {}
            f:containers:
              k:{"name":"relay"}:
                .: {}
                f:args: {}
                f:env:
                  k:{"name":"GOMEMLIMIT"}:
                    .: {}
                    f:name: {}
                    f:value: {}
                  k:{"name":"POD_NAME"}:
                    .: {}
                    f:name: {}
                    f:valueFrom:
                      f:fieldRef: {}
                  k:{"name":"POD_UID"}:
                    .: {}
                    f:name: {}
                    f:valueFrom:
                      f:fieldRef: {}
                  k:{"name":"RELAYFLEET_POD_NAMESPACE"}:
                    .: {}
                    f:name: {}
                    f:valueFrom:
                      f:fieldRef: {}
                f:image: {}
                f:livenessProbe:
                  f:failureThreshold: {}
                  f:httpGet:
                    f:path: {}
                    f:port: {}
                  f:periodSeconds: {}
                  f:timeoutSeconds: {}
                f:name: {}
                f:ports:
                  k:{"containerPort":8080,"protocol":"TCP"}:
                    .: {}
                    f:containerPort: {}
                    f:name: {}
                    f:protocol: {}
                  k:{"containerPort":9090,"protocol":"TCP"}:
                    .: {}
                    f:containerPort: {}
                    f:name: {}
                    f:protocol: {}
                f:readinessProbe:
                  f:failureThreshold: {}
                  f:httpGet:
                    f:path: {}
                    f:port: {}
                  f:periodSeconds: {}
                  f:timeoutSeconds: {}
                f:resources:
                  f:limits:
                    f:memory: {}
                  f:requests:
                    f:cpu: {}
                    f:memory: {}
                f:securityContext:
                  f:allowPrivilegeEscalation: {}
                  f:capabilities:
                    f:drop: {}
                  f:readOnlyRootFilesystem: {}
                f:volumeMounts:
                  k:{"mountPath":"/etc/relayfleet/database"}:
                    .: {}
                    f:mountPath: {}
                    f:name: {}
                    f:readOnly: {}
                  k:{"mountPath":"/etc/relayfleet/settings"}:
                    .: {}
                    f:mountPath: {}
                    f:name: {}
                    f:readOnly: {}
            f:enableServiceLinks: {}
            f:nodeSelector: {}
            f:securityContext:
              f:runAsNonRoot: {}
              f:seccompProfile:
                f:type: {}
            f:serviceAccountName: {}
            f:terminationGracePeriodSeconds: {}
            f:topologySpreadConstraints:
              k:{"topologyKey":"kubernetes.io/hostname","whenUnsatisfiable":"ScheduleAnyway"}:
                .: {}
                f:labelSelector: {}
                f:maxSkew: {}
                f:topologyKey: {}
                f:whenUnsatisfiable: {}
              k:{"topologyKey":"topology.kubernetes.io/zone","whenUnsatisfiable":"ScheduleAnyway"}:
                .: {}
                f:labelSelector: {}
                f:maxSkew: {}
                f:topologyKey: {}
                f:whenUnsatisfiable: {}
            f:volumes:
              k:{"name":"database"}:
                .: {}
                f:name: {}
                f:projected:
                  f:sources: {}
              k:{"name":"settings"}:
                .: {}
                f:configMap:
                  f:name: {}
                f:name: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:55Z"
  - apiVersion: apps/v1
    fieldsType: FieldsV1
    fieldsV1:
      f:status:
        f:availableReplicas: {}
        f:observedGeneration: {}
        f:readyReplicas: {}
        f:replicas: {}
        f:updatedReplicas: {}
    manager: suite.test
    operation: Update
    subresource: status
    time: "2027-01-05T16:39:55Z"
  name: orders-relay
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: orders
    uid: 5f5f3369-d3e5-4523-b64d-fd95fbc46488
  uid: 5918158d-d630-4afb-802c-5a7e99e52b85
spec:
  progressDeadlineSeconds: 600
  replicas: 7
  revisionHistoryLimit: 2
  selector:
    matchLabels:
      app.kubernetes.io/component: relay
      app.kubernetes.io/instance: orders
      app.kubernetes.io/name: relayfleet
  strategy:
    rollingUpdate:
      maxSurge: 25%
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      labels:
        app.kubernetes.io/component: relay
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: relayfleet-controller
        app.kubernetes.io/name: relayfleet
        app.kubernetes.io/part-of: relayfleet
        outbox.relayfleet.io/resource-uid: 5f5f3369-d3e5-4523-b64d-fd95fbc46488
        outbox.relayfleet.io/revision: cf3f748fea
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - relay
        - --config=/etc/relayfleet/settings/settings.yaml
        - --grace=30s
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.name
        - name: POD_UID
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.uid
        - name: RELAYFLEET_POD_NAMESPACE
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.namespace
        - name: GOMEMLIMIT
          value: "483183810"
        image: relayfleet:previous
        imagePullPolicy: IfNotPresent
        livenessProbe:
          failureThreshold: 3
          httpGet:
            path: /livez
            port: report
            scheme: HTTP
          periodSeconds: 10
          successThreshold: 1
          timeoutSeconds: 2
        name: relay
        ports:
        - containerPort: 8080
          name: report
          protocol: TCP
        - containerPort: 9090
          name: metrics
          protocol: TCP
        readinessProbe:
          failureThreshold: 3
          httpGet:
            path: /readyz
            port: report
            scheme: HTTP
          periodSeconds: 2
          successThreshold: 1
          timeoutSeconds: 2
        resources:
          limits:
            memory: 512Mi
          requests:
            cpu: 100m
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        terminationMessagePath: /dev/termination-log
        terminationMessagePolicy: File
        volumeMounts:
        - mountPath: /etc/relayfleet/settings
          name: settings
          readOnly: true
        - mountPath: /etc/relayfleet/database
          name: database
          readOnly: true
      dnsPolicy: ClusterFirst
      enableServiceLinks: false
      nodeSelector:
        kubernetes.io/os: linux
      restartPolicy: Always
      schedulerName: default-scheduler
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccount: orders-relay
      serviceAccountName: orders-relay
      terminationGracePeriodSeconds: 45
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: relay
            app.kubernetes.io/instance: orders
            app.kubernetes.io/name: relayfleet
            outbox.relayfleet.io/revision: cf3f748fea
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: relay
            app.kubernetes.io/instance: orders
            app.kubernetes.io/name: relayfleet
            outbox.relayfleet.io/revision: cf3f748fea
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - configMap:
          defaultMode: 420
          name: orders-relay-7b6b5c3092
        name: settings
      - name: database
        projected:
          defaultMode: 420
          sources:
          - secret:
              items:
              - key: uri
                path: uri
              name: orders-db-app
              optional: true
status:
  availableReplicas: 7
  observedGeneration: 4
  readyReplicas: 7
  replicas: 7
  updatedReplicas: 7
---
apiVersion: apps/v1
kind: Deployment
metadata:
  annotations:
    outbox.relayfleet.io/made-from-spec: 97f51e05428a4a78
    outbox.relayfleet.io/made-from-template: 5202bb28f07fc8b4
  creationTimestamp: "2027-01-05T16:39:46Z"
  generation: 1
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: pinned
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: apps/v1
    fieldsType: FieldsV1
    fieldsV1:
      f:metadata:
        f:annotations:
          f:outbox.relayfleet.io/made-from-spec: {}
          f:outbox.relayfleet.io/made-from-template: {}
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"9a946173-c6c6-4fbd-aa0b-8ce6292cee28"}: {}
      f:spec:
        f:replicas: {}
        f:revisionHistoryLimit: {}
        f:selector: {}
        f:strategy:
          f:rollingUpdate:
            f:maxSurge: {}
            f:maxUnavailable: {}
          f:type: {}
        f:template:
          f:metadata:
            f:labels:
              f:app.kubernetes.io/component: {}
              f:app.kubernetes.io/instance: {}
              f:app.kubernetes.io/managed-by: {}
              f:app.kubernetes.io/name: {}
              f:app.kubernetes.io/part-of: {}
              f:outbox.relayfleet.io/resource-uid: {}
              f:outbox.relayfleet.io/revision: {}
          f:spec:
            f:automountServiceAccountToken: {}
            f:containers:
              k:{"name":"relay"}:
                .: {}
                f:args: {}
                f:env:
                  k:{"name":"GOMEMLIMIT"}:
                    .: {}
                    f:name: {}
                    f:value: {}
                  k:{"name":"POD_NAME"}:
                    .: {}
                    f:name: {}
                    f:valueFrom:
                      f:fieldRef: {}
                  k:{"name":"POD_UID"}:
                    .: {}
                    f:name: {}
                    f:valueFrom:
                      f:fieldRef: {}
                  k:{"name":"RELAYFLEET_POD_NAMESPACE"}:
                    .: {}
                    f:name: {}
                    f:valueFrom:
                      f:fieldRef: {}
                f:image: {}
                f:livenessProbe:
                  f:failureThreshold: {}
                  f:httpGet:
                    f:path: {}
                    f:port: {}
                  f:periodSeconds: {}
                  f:timeoutSeconds: {}
                f:name: {}
                f:ports:
                  k:{"containerPort":8080,"protocol":"TCP"}:
                    .: {}
                    f:containerPort: {}
                    f:name: {}
                    f:protocol: {}
                  k:{"containerPort":9090,"protocol":"TCP"}:
                    .: {}
                    f:containerPort: {}
                    f:name: {}
                    f:protocol: {}
                f:readinessProbe:
                  f:failureThreshold: {}
                  f:httpGet:
                    f:path: {}
                    f:port: {}
                  f:periodSeconds: {}
                  f:timeoutSeconds: {}
                f:resources:
                  f:limits:
                    f:memory: {}
                  f:requests:
                    f:cpu: {}
                    f:memory: {}
                f:securityContext:
                  f:allowPrivilegeEscalation: {}
                  f:capabilities:
                    f:drop: {}
                  f:readOnlyRootFilesystem: {}
                f:volumeMounts:
                  k:{"mountPath":"/etc/relayfleet/database"}:
                    .: {}
                    f:mountPath: {}
                    f:name: {}
                    f:readOnly: {}
                  k:{"mountPath":"/etc/relayfleet/settings"}:
                    .: {}
                    f:mountPath: {}
                    f:name: {}
                    f:readOnly: {}
            f:enableServiceLinks: {}
            f:nodeSelector: {}
            f:securityContext:
              f:runAsNonRoot: {}
              f:seccompProfile:
                f:type: {}
            f:serviceAccountName: {}
            f:terminationGracePeriodSeconds: {}
            f:topologySpreadConstraints:
              k:{"topologyKey":"kubernetes.io/hostname","whenUnsatisfiable":"ScheduleAnyway"}:
                .: {}
                f:labelSelector: {}
                f:maxSkew: {}
                f:topologyKey: {}
                f:whenUnsatisfiable: {}
              k:{"topologyKey":"topology.kubernetes.io/zone","whenUnsatisfiable":"ScheduleAnyway"}:
                .: {}
                f:labelSelector: {}
                f:maxSkew: {}
                f:topologyKey: {}
                f:whenUnsatisfiable: {}
            f:volumes:
              k:{"name":"database"}:
                .: {}
                f:name: {}
                f:projected:
                  f:sources: {}
              k:{"name":"settings"}:
                .: {}
                f:configMap:
                  f:name: {}
                f:name: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  - apiVersion: apps/v1
    fieldsType: FieldsV1
    fieldsV1:
      f:status:
        f:availableReplicas: {}
        f:observedGeneration: {}
        f:readyReplicas: {}
        f:replicas: {}
        f:updatedReplicas: {}
    manager: suite.test
    operation: Update
    subresource: status
    time: "2027-01-05T16:39:47Z"
  name: pinned-relay
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: pinned
    uid: 9a946173-c6c6-4fbd-aa0b-8ce6292cee28
  uid: a529021e-f54a-4683-af1a-89db79c2b9c5
spec:
  progressDeadlineSeconds: 600
  replicas: 1
  revisionHistoryLimit: 2
  selector:
    matchLabels:
      app.kubernetes.io/component: relay
      app.kubernetes.io/instance: pinned
      app.kubernetes.io/name: relayfleet
  strategy:
    rollingUpdate:
      maxSurge: 25%
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      labels:
        app.kubernetes.io/component: relay
        app.kubernetes.io/instance: pinned
        app.kubernetes.io/managed-by: relayfleet-controller
        app.kubernetes.io/name: relayfleet
        app.kubernetes.io/part-of: relayfleet
        outbox.relayfleet.io/resource-uid: 9a946173-c6c6-4fbd-aa0b-8ce6292cee28
        outbox.relayfleet.io/revision: 42baa33818
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - relay
        - --config=/etc/relayfleet/settings/settings.yaml
        - --grace=30s
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.name
        - name: POD_UID
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.uid
        - name: RELAYFLEET_POD_NAMESPACE
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.namespace
        - name: GOMEMLIMIT
          value: "483183810"
        image: relayfleet:pinned
        imagePullPolicy: IfNotPresent
        livenessProbe:
          failureThreshold: 3
          httpGet:
            path: /livez
            port: report
            scheme: HTTP
          periodSeconds: 10
          successThreshold: 1
          timeoutSeconds: 2
        name: relay
        ports:
        - containerPort: 8080
          name: report
          protocol: TCP
        - containerPort: 9090
          name: metrics
          protocol: TCP
        readinessProbe:
          failureThreshold: 3
          httpGet:
            path: /readyz
            port: report
            scheme: HTTP
          periodSeconds: 2
          successThreshold: 1
          timeoutSeconds: 2
        resources:
          limits:
            memory: 512Mi
          requests:
            cpu: 100m
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        terminationMessagePath: /dev/termination-log
        terminationMessagePolicy: File
        volumeMounts:
        - mountPath: /etc/relayfleet/settings
          name: settings
          readOnly: true
        - mountPath: /etc/relayfleet/database
          name: database
          readOnly: true
      dnsPolicy: ClusterFirst
      enableServiceLinks: false
      nodeSelector:
        kubernetes.io/os: linux
      restartPolicy: Always
      schedulerName: default-scheduler
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccount: pinned-relay
      serviceAccountName: pinned-relay
      terminationGracePeriodSeconds: 45
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: relay
            app.kubernetes.io/instance: pinned
            app.kubernetes.io/name: relayfleet
            outbox.relayfleet.io/revision: 42baa33818
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: relay
            app.kubernetes.io/instance: pinned
            app.kubernetes.io/name: relayfleet
            outbox.relayfleet.io/revision: 42baa33818
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - configMap:
          defaultMode: 420
          name: pinned-relay-581a3be5d0
        name: settings
      - name: database
        projected:
          defaultMode: 420
          sources:
          - secret:
              items:
              - key: uri
                path: uri
              name: orders-db-app
              optional: true
status:
  availableReplicas: 1
  observedGeneration: 1
  readyReplicas: 1
  replicas: 1
  updatedReplicas: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  annotations:
    outbox.relayfleet.io/made-from-spec: bfb3d86717aed062
    outbox.relayfleet.io/made-from-template: 1a537dbaf7d5f7dc
  creationTimestamp: "2027-01-05T16:39:46Z"
  generation: 1
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: queue
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: apps/v1
    fieldsType: FieldsV1
    fieldsV1:
      f:metadata:
        f:annotations:
          f:outbox.relayfleet.io/made-from-spec: {}
          f:outbox.relayfleet.io/made-from-template: {}
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"d47ac75a-3124-4d5e-a877-d9fcb0e8443a"}: {}
      f:spec:
        f:replicas: {}
        f:revisionHistoryLimit: {}
        f:selector: {}
        f:strategy:
          f:rollingUpdate:
            f:maxSurge: {}
            f:maxUnavailable: {}
          f:type: {}
        f:template:
          f:metadata:
            f:labels:
              f:app.kubernetes.io/component: {}
              f:app.kubernetes.io/instance: {}
              f:app.kubernetes.io/managed-by: {}
              f:app.kubernetes.io/name: {}
              f:app.kubernetes.io/part-of: {}
              f:outbox.relayfleet.io/resource-uid: {}
              f:outbox.relayfleet.io/revision: {}
          f:spec:
            f:automountServiceAccountToken: {}
            f:containers:
              k:{"name":"relay"}:
                .: {}
                f:args: {}
                f:env:
                  k:{"name":"GOMEMLIMIT"}:
                    .: {}
                    f:name: {}
                    f:value: {}
                  k:{"name":"POD_NAME"}:
                    .: {}
                    f:name: {}
                    f:valueFrom:
                      f:fieldRef: {}
                  k:{"name":"POD_UID"}:
                    .: {}
                    f:name: {}
                    f:valueFrom:
                      f:fieldRef: {}
                  k:{"name":"RELAYFLEET_DESTINATION"}:
                    .: {}
                    f:name: {}
                    f:value: {}
                  k:{"name":"RELAYFLEET_POD_NAMESPACE"}:
                    .: {}
                    f:name: {}
                    f:valueFrom:
                      f:fieldRef: {}
                f:image: {}
                f:livenessProbe:
                  f:failureThreshold: {}
                  f:httpGet:
                    f:path: {}
                    f:port: {}
                  f:periodSeconds: {}
                  f:timeoutSeconds: {}
                f:name: {}
                f:ports:
                  k:{"containerPort":8080,"protocol":"TCP"}:
                    .: {}
                    f:containerPort: {}
                    f:name: {}
                    f:protocol: {}
                  k:{"containerPort":9090,"protocol":"TCP"}:
                    .: {}
                    f:containerPort: {}
                    f:name: {}
                    f:protocol: {}
                f:readinessProbe:
                  f:failureThreshold: {}
                  f:httpGet:
                    f:path: {}
                    f:port: {}
                  f:periodSeconds: {}
                  f:timeoutSeconds: {}
                f:resources:
                  f:limits:
                    f:memory: {}
                  f:requests:
                    f:cpu: {}
                    f:memory: {}
                f:securityContext:
                  f:allowPrivilegeEscalation: {}
                  f:capabilities:
                    f:drop: {}
                  f:readOnlyRootFilesystem: {}
                f:volumeMounts:
                  k:{"mountPath":"/etc/relayfleet/database"}:
                    .: {}
                    f:mountPath: {}
                    f:name: {}
                    f:readOnly: {}
                  k:{"mountPath":"/etc/relayfleet/settings"}:
                    .: {}
                    f:mountPath: {}
                    f:name: {}
                    f:readOnly: {}
            f:enableServiceLinks: {}
            f:nodeSelector: {}
            f:securityContext:
              f:runAsNonRoot: {}
              f:seccompProfile:
                f:type: {}
            f:serviceAccountName: {}
            f:terminationGracePeriodSeconds: {}
            f:topologySpreadConstraints:
              k:{"topologyKey":"kubernetes.io/hostname","whenUnsatisfiable":"ScheduleAnyway"}:
                .: {}
                f:labelSelector: {}
                f:maxSkew: {}
                f:topologyKey: {}
                f:whenUnsatisfiable: {}
              k:{"topologyKey":"topology.kubernetes.io/zone","whenUnsatisfiable":"ScheduleAnyway"}:
                .: {}
                f:labelSelector: {}
                f:maxSkew: {}
                f:topologyKey: {}
                f:whenUnsatisfiable: {}
            f:volumes:
              k:{"name":"database"}:
                .: {}
                f:name: {}
                f:projected:
                  f:sources: {}
              k:{"name":"settings"}:
                .: {}
                f:configMap:
                  f:name: {}
                f:name: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  - apiVersion: apps/v1
    fieldsType: FieldsV1
    fieldsV1:
      f:status:
        f:availableReplicas: {}
        f:observedGeneration: {}
        f:readyReplicas: {}
        f:replicas: {}
        f:updatedReplicas: {}
    manager: suite.test
    operation: Update
    subresource: status
    time: "2027-01-05T16:39:46Z"
  name: queue-relay
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: queue
    uid: d47ac75a-3124-4d5e-a877-d9fcb0e8443a
  uid: 241e8953-e60a-44d7-8cab-d56226ce07cf
spec:
  progressDeadlineSeconds: 600
  replicas: 1
  revisionHistoryLimit: 2
  selector:
    matchLabels:
      app.kubernetes.io/component: relay
      app.kubernetes.io/instance: queue
      app.kubernetes.io/name: relayfleet
  strategy:
    rollingUpdate:
      maxSurge: 25%
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      labels:
        app.kubernetes.io/component: relay
        app.kubernetes.io/instance: queue
        app.kubernetes.io/managed-by: relayfleet-controller
        app.kubernetes.io/name: relayfleet
        app.kubernetes.io/part-of: relayfleet
        outbox.relayfleet.io/resource-uid: d47ac75a-3124-4d5e-a877-d9fcb0e8443a
        outbox.relayfleet.io/revision: 6885e22a85
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - relay
        - --config=/etc/relayfleet/settings/settings.yaml
        - --grace=30s
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.name
        - name: POD_UID
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.uid
        - name: RELAYFLEET_POD_NAMESPACE
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.namespace
        - name: RELAYFLEET_DESTINATION
          value: '{"protect":true}'
        - name: GOMEMLIMIT
          value: "483183810"
        image: relayfleet:previous
        imagePullPolicy: IfNotPresent
        livenessProbe:
          failureThreshold: 3
          httpGet:
            path: /livez
            port: report
            scheme: HTTP
          periodSeconds: 10
          successThreshold: 1
          timeoutSeconds: 2
        name: relay
        ports:
        - containerPort: 8080
          name: report
          protocol: TCP
        - containerPort: 9090
          name: metrics
          protocol: TCP
        readinessProbe:
          failureThreshold: 3
          httpGet:
            path: /readyz
            port: report
            scheme: HTTP
          periodSeconds: 2
          successThreshold: 1
          timeoutSeconds: 2
        resources:
          limits:
            memory: 512Mi
          requests:
            cpu: 100m
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        terminationMessagePath: /dev/termination-log
        terminationMessagePolicy: File
        volumeMounts:
        - mountPath: /etc/relayfleet/settings
          name: settings
          readOnly: true
        - mountPath: /etc/relayfleet/database
          name: database
          readOnly: true
      dnsPolicy: ClusterFirst
      enableServiceLinks: false
      nodeSelector:
        kubernetes.io/os: linux
      restartPolicy: Always
      schedulerName: default-scheduler
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccount: queue-relay
      serviceAccountName: queue-relay
      terminationGracePeriodSeconds: 45
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: relay
            app.kubernetes.io/instance: queue
            app.kubernetes.io/name: relayfleet
            outbox.relayfleet.io/revision: 6885e22a85
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: relay
            app.kubernetes.io/instance: queue
            app.kubernetes.io/name: relayfleet
            outbox.relayfleet.io/revision: 6885e22a85
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - configMap:
          defaultMode: 420
          name: queue-relay-098c2cb745
        name: settings
      - name: database
        projected:
          defaultMode: 420
          sources:
          - secret:
              items:
              - key: uri
                path: uri
              name: orders-db-app
              optional: true
status:
  availableReplicas: 1
  observedGeneration: 1
  readyReplicas: 1
  replicas: 1
  updatedReplicas: 1
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  generation: 1
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: asleep
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: policy/v1
    fieldsType: FieldsV1
    fieldsV1:
      f:metadata:
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"8e7f4866-fdba-4e86-9e01-43543575ee6f"}: {}
      f:spec:
        f:maxUnavailable: {}
        f:selector: {}
        f:unhealthyPodEvictionPolicy: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  name: asleep-relay
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: asleep
    uid: 8e7f4866-fdba-4e86-9e01-43543575ee6f
  uid: 2eace4d2-0b75-4955-b2ed-efe0bb789ee4
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: relay
      app.kubernetes.io/instance: asleep
      app.kubernetes.io/name: relayfleet
  unhealthyPodEvictionPolicy: AlwaysAllow
status:
  currentHealthy: 0
  desiredHealthy: 0
  disruptionsAllowed: 0
  expectedPods: 0
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  generation: 1
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: by-hand
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: policy/v1
    fieldsType: FieldsV1
    fieldsV1:
      f:metadata:
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"f0ceb0d8-d96b-4675-9413-8d115390ac87"}: {}
      f:spec:
        f:maxUnavailable: {}
        f:selector: {}
        f:unhealthyPodEvictionPolicy: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  name: by-hand-relay
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: by-hand
    uid: f0ceb0d8-d96b-4675-9413-8d115390ac87
  uid: 22592acb-1095-4b80-aa8e-3c7b1d4583e9
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: relay
      app.kubernetes.io/instance: by-hand
      app.kubernetes.io/name: relayfleet
  unhealthyPodEvictionPolicy: AlwaysAllow
status:
  currentHealthy: 0
  desiredHealthy: 0
  disruptionsAllowed: 0
  expectedPods: 0
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  generation: 1
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: policy/v1
    fieldsType: FieldsV1
    fieldsV1:
      f:metadata:
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"5f5f3369-d3e5-4523-b64d-fd95fbc46488"}: {}
      f:spec:
        f:maxUnavailable: {}
        f:selector: {}
        f:unhealthyPodEvictionPolicy: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  name: orders-relay
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: orders
    uid: 5f5f3369-d3e5-4523-b64d-fd95fbc46488
  uid: 578bcb89-574f-470b-8dd6-3add4afbe3f5
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: relay
      app.kubernetes.io/instance: orders
      app.kubernetes.io/name: relayfleet
  unhealthyPodEvictionPolicy: AlwaysAllow
status:
  currentHealthy: 0
  desiredHealthy: 0
  disruptionsAllowed: 0
  expectedPods: 0
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  generation: 1
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: pinned
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: policy/v1
    fieldsType: FieldsV1
    fieldsV1:
      f:metadata:
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"9a946173-c6c6-4fbd-aa0b-8ce6292cee28"}: {}
      f:spec:
        f:maxUnavailable: {}
        f:selector: {}
        f:unhealthyPodEvictionPolicy: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  name: pinned-relay
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: pinned
    uid: 9a946173-c6c6-4fbd-aa0b-8ce6292cee28
  uid: ea1fa1cb-8f93-4c08-a373-207f8691217b
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: relay
      app.kubernetes.io/instance: pinned
      app.kubernetes.io/name: relayfleet
  unhealthyPodEvictionPolicy: AlwaysAllow
status:
  currentHealthy: 0
  desiredHealthy: 0
  disruptionsAllowed: 0
  expectedPods: 0
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  generation: 1
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: queue
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: policy/v1
    fieldsType: FieldsV1
    fieldsV1:
      f:metadata:
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"d47ac75a-3124-4d5e-a877-d9fcb0e8443a"}: {}
      f:spec:
        f:maxUnavailable: {}
        f:selector: {}
        f:unhealthyPodEvictionPolicy: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  name: queue-relay
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: queue
    uid: d47ac75a-3124-4d5e-a877-d9fcb0e8443a
  uid: 07f182b0-fcd6-4df9-909d-5eccf8a27fe9
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: relay
      app.kubernetes.io/instance: queue
      app.kubernetes.io/name: relayfleet
  unhealthyPodEvictionPolicy: AlwaysAllow
status:
  currentHealthy: 0
  desiredHealthy: 0
  disruptionsAllowed: 0
  expectedPods: 0
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  creationTimestamp: "2027-01-05T16:39:46Z"
  generation: 1
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: by-hand
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  managedFields:
  - apiVersion: networking.k8s.io/v1
    fieldsType: FieldsV1
    fieldsV1:
      f:metadata:
        f:labels:
          f:app.kubernetes.io/component: {}
          f:app.kubernetes.io/instance: {}
          f:app.kubernetes.io/managed-by: {}
          f:app.kubernetes.io/name: {}
          f:app.kubernetes.io/part-of: {}
        f:ownerReferences:
          k:{"uid":"f0ceb0d8-d96b-4675-9413-8d115390ac87"}: {}
      f:spec:
        f:ingress: {}
        f:podSelector: {}
        f:policyTypes: {}
    manager: relayfleet-controller
    operation: Apply
    time: "2027-01-05T16:39:46Z"
  name: by-hand-relay
  namespace: previous
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: by-hand
    uid: f0ceb0d8-d96b-4675-9413-8d115390ac87
  uid: 0e19d9e0-608d-4596-97b6-2a76d52ea1f8
spec:
  ingress:
  - from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: relayfleet-system
      podSelector:
        matchLabels:
          app.kubernetes.io/component: manager
          app.kubernetes.io/name: relayfleet
    ports:
    - port: 8080
      protocol: TCP
  - from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
    ports:
    - port: 9090
      protocol: TCP
  podSelector:
    matchExpressions:
    - key: app.kubernetes.io/component
      operator: In
      values:
      - relay
      - replay
    matchLabels:
      app.kubernetes.io/instance: by-hand
      app.kubernetes.io/name: relayfleet
  policyTypes:
  - Ingress
