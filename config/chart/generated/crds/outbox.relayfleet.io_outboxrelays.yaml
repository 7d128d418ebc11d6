---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: outboxrelays.outbox.relayfleet.io
spec:
  group: outbox.relayfleet.io
  names:
    categories:
    - relayfleet
    kind: OutboxRelay
    listKind: OutboxRelayList
    plural: outboxrelays
    shortNames:
    - obr
    singular: outboxrelay
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.summary.state
      name: State
      type: string
    - description: relays that are ready
      jsonPath: .status.readyReplicas
      name: Relays
      type: integer
    - description: backlog age in seconds, without blocked rows
      jsonPath: .status.summary.lagSeconds
      name: Lag
      type: integer
    - description: the backlog age in seconds above which the fleet grows
      jsonPath: .status.scaling.effective.targetBacklogAgeSeconds
      name: Target
      type: integer
    - jsonPath: .status.summary.reason
      name: Reason
      type: string
    - description: rows that wait for an earlier event
      jsonPath: .status.summary.blocked
      name: Blocked
      type: integer
    - description: age in seconds of the oldest unpublished row, also of a blocked
        one
      jsonPath: .status.summary.oldestUnsentSeconds
      name: Oldest
      type: integer
    - description: the ordering mode
      jsonPath: .status.summary.ordering
      name: Ordering
      type: string
    - description: age of the numbers
      jsonPath: .status.backlog.sampledAt
      name: Sampled
      type: date
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.scaling.desiredReplicas
      name: Desired
      priority: 1
      type: integer
    - jsonPath: .status.scaling.effective.minReplicas
      name: Min
      priority: 1
      type: integer
    - jsonPath: .status.scaling.effective.maxReplicas
      name: Max
      priority: 1
      type: integer
    - jsonPath: .status.scaling.limitedBy
      name: Limited-By
      priority: 1
      type: string
    - jsonPath: .status.scaling.reason
      name: Decision
      priority: 1
      type: string
    - jsonPath: .status.scaling.lastScaleTime
      name: Last-Scale
      priority: 1
      type: date
    - jsonPath: .status.backlog.failed
      name: Failed
      priority: 1
      type: integer
    - jsonPath: .spec.topic
      name: Topic
      priority: 1
      type: string
    - jsonPath: .status.backlog.blockedBy
      name: Blocked-By
      priority: 1
      type: string
    - description: seconds left while the fleet is catching up
      jsonPath: .status.summary.drainSeconds
      name: Drain
      priority: 1
      type: integer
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
              backlog:
                properties:
                  limitBytes:
                    format: int64
                    maximum: 1000000000000000
                    minimum: 1048576
                    type: integer
                  limitRows:
                    format: int64
                    maximum: 1000000000000
                    minimum: 1
                    type: integer
                type: object
              batchSize:
                format: int32
                maximum: 10000
                minimum: 1
                type: integer
              cloudEvents:
                properties:
                  source:
                    maxLength: 500
                    minLength: 1
                    type: string
                  typeFrom:
                    properties:
                      column:
                        maxLength: 63
                        minLength: 1
                        type: string
                      header:
                        maxLength: 249
                        minLength: 1
                        type: string
                      value:
                        maxLength: 249
                        minLength: 1
                        type: string
                    type: object
                required:
                - source
                - typeFrom
                type: object
              commonMetadata:
                properties:
                  annotations:
                    additionalProperties:
                      maxLength: 4096
                      type: string
                    maxProperties: 20
                    type: object
                  labels:
                    additionalProperties:
                      maxLength: 63
                      type: string
                    maxProperties: 20
                    type: object
                type: object
              database:
                properties:
                  host:
                    maxLength: 253
                    minLength: 1
                    type: string
                  identity:
                    properties:
                      aws:
                        properties:
                          region:
                            maxLength: 40
                            minLength: 1
                            type: string
                        required:
                        - region
                        type: object
                      azure:
                        properties:
                          clientID:
                            maxLength: 36
                            minLength: 1
                            type: string
                          endpoint:
                            maxLength: 270
                            minLength: 1
                            type: string
                          tenantID:
                            maxLength: 36
                            minLength: 1
                            type: string
                        required:
                        - clientID
                        - tenantID
                        type: object
                      caFrom:
                        properties:
                          configMapKeyRef:
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - key
                            - name
                            type: object
                          secretKeyRef:
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - key
                            - name
                            type: object
                        type: object
                      google:
                        properties:
                          iamEndpoint:
                            maxLength: 270
                            minLength: 1
                            type: string
                          provider:
                            maxLength: 400
                            minLength: 1
                            type: string
                          serviceAccount:
                            maxLength: 254
                            minLength: 1
                            type: string
                          stsEndpoint:
                            maxLength: 270
                            minLength: 1
                            type: string
                        required:
                        - provider
                        - serviceAccount
                        type: object
                    type: object
                  name:
                    maxLength: 63
                    minLength: 1
                    type: string
                  passwordFrom:
                    properties:
                      secretKeyRef:
                        properties:
                          key:
                            maxLength: 253
                            minLength: 1
                            type: string
                          name:
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - key
                        - name
                        type: object
                    required:
                    - secretKeyRef
                    type: object
                  pooling:
                    enum:
                    - Session
                    - Transaction
                    type: string
                  port:
                    format: int32
                    maximum: 65535
                    minimum: 1
                    type: integer
                  tls:
                    properties:
                      caFrom:
                        properties:
                          configMapKeyRef:
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - key
                            - name
                            type: object
                          secretKeyRef:
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - key
                            - name
                            type: object
                        type: object
                      clientCertificateFrom:
                        properties:
                          secretRef:
                            properties:
                              certificateKey:
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                              privateKeyKey:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - name
                            type: object
                        required:
                        - secretRef
                        type: object
                      mode:
                        enum:
                        - VerifyFull
                        - VerifyCA
                        - Require
                        - Disable
                        type: string
                    type: object
                  uriFrom:
                    properties:
                      secretKeyRef:
                        properties:
                          key:
                            maxLength: 253
                            minLength: 1
                            type: string
                          name:
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - key
                        - name
                        type: object
                    required:
                    - secretKeyRef
                    type: object
                  username:
                    maxLength: 63
                    minLength: 1
                    type: string
                  usernameFrom:
                    properties:
                      secretKeyRef:
                        properties:
                          key:
                            maxLength: 253
                            minLength: 1
                            type: string
                          name:
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - key
                        - name
                        type: object
                    required:
                    - secretKeyRef
                    type: object
                type: object
              delivery:
                enum:
                - AtLeastOnce
                - ExactlyOnce
                type: string
              destination:
                default:
                  protect: false
                properties:
                  protect:
                    default: false
                    type: boolean
                  replaces:
                    properties:
                      clusterID:
                        maxLength: 255
                        minLength: 1
                        pattern: ^[ -~]*$
                        type: string
                      table:
                        maxLength: 127
                        minLength: 1
                        type: string
                      topic:
                        maxLength: 249
                        minLength: 1
                        type: string
                      topicFrom:
                        properties:
                          column:
                            maxLength: 63
                            minLength: 1
                            type: string
                          template:
                            maxLength: 249
                            minLength: 1
                            type: string
                        type: object
                    type: object
                type: object
              encoding:
                properties:
                  key:
                    enum:
                    - Plain
                    - JSON
                    - JSONWithSchema
                    - Avro
                    type: string
                  value:
                    enum:
                    - Plain
                    - JSONString
                    - JSONStringWithSchema
                    - AvroString
                    type: string
                type: object
              image:
                maxLength: 500
                minLength: 1
                type: string
              kafka:
                properties:
                  authentication:
                    properties:
                      extensions:
                        additionalProperties:
                          maxLength: 500
                          type: string
                        maxProperties: 10
                        type: object
                      identity:
                        properties:
                          aws:
                            properties:
                              region:
                                maxLength: 40
                                minLength: 1
                                type: string
                            required:
                            - region
                            type: object
                          azure:
                            properties:
                              clientID:
                                maxLength: 36
                                minLength: 1
                                type: string
                              endpoint:
                                maxLength: 270
                                minLength: 1
                                type: string
                              tenantID:
                                maxLength: 36
                                minLength: 1
                                type: string
                            required:
                            - clientID
                            - tenantID
                            type: object
                          caFrom:
                            properties:
                              configMapKeyRef:
                                properties:
                                  key:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                  name:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                required:
                                - key
                                - name
                                type: object
                              secretKeyRef:
                                properties:
                                  key:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                  name:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                required:
                                - key
                                - name
                                type: object
                            type: object
                          google:
                            properties:
                              iamEndpoint:
                                maxLength: 270
                                minLength: 1
                                type: string
                              provider:
                                maxLength: 400
                                minLength: 1
                                type: string
                              serviceAccount:
                                maxLength: 254
                                minLength: 1
                                type: string
                              stsEndpoint:
                                maxLength: 270
                                minLength: 1
                                type: string
                            required:
                            - provider
                            - serviceAccount
                            type: object
                        type: object
                      oauth:
                        properties:
                          audience:
                            maxLength: 500
                            minLength: 1
                            type: string
                          caFrom:
                            properties:
                              configMapKeyRef:
                                properties:
                                  key:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                  name:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                required:
                                - key
                                - name
                                type: object
                              secretKeyRef:
                                properties:
                                  key:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                  name:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                required:
                                - key
                                - name
                                type: object
                            type: object
                          clientID:
                            maxLength: 253
                            minLength: 1
                            type: string
                          clientSecretFrom:
                            properties:
                              secretKeyRef:
                                properties:
                                  key:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                  name:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                required:
                                - key
                                - name
                                type: object
                            required:
                            - secretKeyRef
                            type: object
                          scope:
                            maxLength: 500
                            minLength: 1
                            type: string
                          tokenEndpoint:
                            maxLength: 500
                            minLength: 1
                            type: string
                        required:
                        - clientID
                        - clientSecretFrom
                        - tokenEndpoint
                        type: object
                      passwordFrom:
                        properties:
                          secretKeyRef:
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - key
                            - name
                            type: object
                        required:
                        - secretKeyRef
                        type: object
                      tokenFrom:
                        properties:
                          secretKeyRef:
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - key
                            - name
                            type: object
                        required:
                        - secretKeyRef
                        type: object
                      type:
                        enum:
                        - PLAIN
                        - SCRAM-SHA-256
                        - SCRAM-SHA-512
                        - OAUTHBEARER
                        type: string
                      username:
                        maxLength: 253
                        minLength: 1
                        type: string
                      usernameFrom:
                        properties:
                          secretKeyRef:
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - key
                            - name
                            type: object
                        required:
                        - secretKeyRef
                        type: object
                    required:
                    - type
                    type: object
                  bootstrapServers:
                    items:
                      maxLength: 261
                      minLength: 1
                      type: string
                    maxItems: 20
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                  clientID:
                    maxLength: 255
                    minLength: 1
                    pattern: ^[ -~]*$
                    type: string
                  compression:
                    default: LZ4
                    enum:
                    - LZ4
                    - Zstd
                    - None
                    - Gzip
                    type: string
                  partitioner:
                    enum:
                    - Murmur2
                    - CRC32
                    - FNV1a
                    type: string
                  tls:
                    properties:
                      caFrom:
                        properties:
                          configMapKeyRef:
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - key
                            - name
                            type: object
                          secretKeyRef:
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - key
                            - name
                            type: object
                        type: object
                      clientCertificateFrom:
                        properties:
                          secretRef:
                            properties:
                              certificateKey:
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                              privateKeyKey:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - name
                            type: object
                        required:
                        - secretRef
                        type: object
                      mode:
                        enum:
                        - VerifyFull
                        - VerifyCA
                        - Require
                        type: string
                    type: object
                required:
                - bootstrapServers
                type: object
              leaseDurationSeconds:
                format: int32
                maximum: 3600
                minimum: 5
                type: integer
              logLevel:
                enum:
                - Info
                - Debug
                type: string
              mapping:
                default:
                  preset: Relayfleet
                properties:
                  columns:
                    properties:
                      attempts:
                        maxLength: 63
                        type: string
                      claimToken:
                        maxLength: 63
                        type: string
                      contentType:
                        maxLength: 63
                        type: string
                      createdAt:
                        maxLength: 63
                        type: string
                      eventID:
                        maxLength: 63
                        minLength: 1
                        type: string
                      failedAt:
                        maxLength: 63
                        type: string
                      generation:
                        maxLength: 63
                        type: string
                      headers:
                        maxLength: 63
                        type: string
                      id:
                        maxLength: 63
                        minLength: 1
                        type: string
                      key:
                        maxLength: 63
                        type: string
                      lastError:
                        maxLength: 63
                        type: string
                      leaseUntil:
                        maxLength: 63
                        type: string
                      nextAttemptAt:
                        maxLength: 63
                        minLength: 1
                        type: string
                      partitionKey:
                        maxLength: 63
                        type: string
                      payload:
                        maxLength: 63
                        minLength: 1
                        type: string
                      priority:
                        maxLength: 63
                        type: string
                      sentAt:
                        maxLength: 63
                        type: string
                      sequence:
                        maxLength: 63
                        type: string
                      status:
                        maxLength: 63
                        type: string
                      topic:
                        maxLength: 63
                        type: string
                    type: object
                  filter:
                    properties:
                      column:
                        maxLength: 63
                        minLength: 1
                        type: string
                      values:
                        items:
                          maxLength: 512
                          pattern: ^[^\x00]*$
                          type: string
                        maxItems: 50
                        minItems: 1
                        type: array
                        x-kubernetes-list-type: atomic
                    required:
                    - column
                    - values
                    type: object
                  headers:
                    items:
                      properties:
                        column:
                          maxLength: 63
                          minLength: 1
                          type: string
                        name:
                          maxLength: 249
                          minLength: 1
                          type: string
                        value:
                          maxLength: 1024
                          minLength: 1
                          type: string
                      required:
                      - name
                      type: object
                    maxItems: 20
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  preset:
                    default: Relayfleet
                    enum:
                    - Relayfleet
                    - Lab
                    - StatusCodes
                    - Token
                    - Debezium
                    - Queue
                    type: string
                  statuses:
                    properties:
                      failed:
                        maxLength: 63
                        type: string
                      inProgress:
                        maxLength: 63
                        type: string
                      ready:
                        maxLength: 63
                        minLength: 1
                        type: string
                      sent:
                        maxLength: 63
                        minLength: 1
                        type: string
                    type: object
                type: object
              maxBytesInFlight:
                format: int64
                maximum: 1073741824
                minimum: 1048576
                type: integer
              maxClaimSeconds:
                format: int32
                maximum: 7200
                minimum: 5
                type: integer
              maxEventsPerSecond:
                format: int32
                maximum: 10000000
                minimum: 1
                type: integer
              networkPolicy:
                properties:
                  metricsNamespace:
                    maxLength: 63
                    minLength: 1
                    type: string
                  mode:
                    enum:
                    - None
                    - Create
                    type: string
                type: object
              ordering:
                properties:
                  mode:
                    enum:
                    - None
                    - Key
                    - Table
                    type: string
                  onFailed:
                    enum:
                    - Halt
                    - Skip
                    type: string
                type: object
              pod:
                properties:
                  annotations:
                    additionalProperties:
                      maxLength: 4096
                      type: string
                    maxProperties: 20
                    type: object
                  env:
                    items:
                      properties:
                        name:
                          enum:
                          - GOGC
                          - GOMAXPROCS
                          - GOMEMLIMIT
                          - GOTRACEBACK
                          - TZ
                          type: string
                        value:
                          maxLength: 100
                          minLength: 1
                          type: string
                      required:
                      - name
                      - value
                      type: object
                    maxItems: 10
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  imagePullSecrets:
                    items:
                      properties:
                        name:
                          maxLength: 253
                          minLength: 1
                          type: string
                      required:
                      - name
                      type: object
                    maxItems: 5
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  labels:
                    additionalProperties:
                      maxLength: 63
                      type: string
                    maxProperties: 20
                    type: object
                  resources:
                    properties:
                      limits:
                        additionalProperties:
                          maxItems: 0
                          maxProperties: 0
                          minimum: 0
                          not:
                            enum:
                            - true
                            - false
                            - {}
                            - []
                          pattern: ^(write a quantity as 500m, 2 or 1Gi){0}\+?([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE]\+?[0-9]{1,2})?$
                          x-kubernetes-preserve-unknown-fields: true
                        maxProperties: 5
                        type: object
                      requests:
                        additionalProperties:
                          maxItems: 0
                          maxProperties: 0
                          minimum: 0
                          not:
                            enum:
                            - true
                            - false
                            - {}
                            - []
                          pattern: ^(write a quantity as 500m, 2 or 1Gi){0}\+?([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE]\+?[0-9]{1,2})?$
                          x-kubernetes-preserve-unknown-fields: true
                        maxProperties: 5
                        type: object
                    type: object
                  scheduling:
                    properties:
                      nodeSelector:
                        additionalProperties:
                          maxLength: 63
                          type: string
                        maxProperties: 20
                        type: object
                      priorityClassName:
                        maxLength: 253
                        minLength: 1
                        type: string
                      tolerations:
                        items:
                          properties:
                            effect:
                              enum:
                              - NoSchedule
                              - PreferNoSchedule
                              - NoExecute
                              type: string
                            key:
                              maxLength: 316
                              minLength: 1
                              type: string
                            operator:
                              enum:
                              - Equal
                              - Exists
                              type: string
                            tolerationSeconds:
                              format: int64
                              maximum: 86400
                              minimum: 0
                              type: integer
                            value:
                              maxLength: 63
                              type: string
                          type: object
                        maxItems: 20
                        type: array
                        x-kubernetes-list-type: atomic
                    type: object
                type: object
              podMonitor:
                properties:
                  intervalSeconds:
                    format: int32
                    maximum: 3600
                    minimum: 5
                    type: integer
                  labels:
                    additionalProperties:
                      maxLength: 63
                      type: string
                    maxProperties: 20
                    type: object
                  mode:
                    enum:
                    - None
                    - Create
                    type: string
                type: object
              priority:
                properties:
                  enabled:
                    type: boolean
                  oldestPercent:
                    format: int32
                    maximum: 50
                    minimum: 1
                    type: integer
                type: object
              provision:
                properties:
                  table:
                    properties:
                      existingRows:
                        enum:
                        - Publish
                        - Skip
                        type: string
                      ownerURIFrom:
                        properties:
                          secretKeyRef:
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - key
                            - name
                            type: object
                        required:
                        - secretKeyRef
                        type: object
                      payload:
                        enum:
                        - JSON
                        - JSONB
                        - Text
                        - Bytea
                        type: string
                    type: object
                  topic:
                    properties:
                      partitions:
                        format: int32
                        maximum: 10000
                        minimum: 1
                        type: integer
                      replicationFactor:
                        format: int32
                        maximum: 100
                        minimum: 1
                        type: integer
                    type: object
                type: object
              replicas:
                format: int32
                maximum: 100
                minimum: 0
                type: integer
              retention:
                properties:
                  policy:
                    enum:
                    - Keep
                    - Delete
                    type: string
                  sentSeconds:
                    format: int32
                    maximum: 31536000
                    minimum: 60
                    type: integer
                  statuses:
                    items:
                      maxLength: 63
                      minLength: 1
                      type: string
                    maxItems: 5
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                type: object
              retry:
                properties:
                  backoffSeconds:
                    format: int32
                    maximum: 86400
                    minimum: 1
                    type: integer
                  maxAgeSeconds:
                    format: int32
                    maximum: 31536000
                    minimum: 0
                    type: integer
                  maxAttempts:
                    format: int32
                    maximum: 1000
                    minimum: 1
                    type: integer
                  maxBackoffSeconds:
                    format: int32
                    maximum: 86400
                    minimum: 1
                    type: integer
                type: object
              scaling:
                properties:
                  catchUpSeconds:
                    format: int32
                    maximum: 86400
                    minimum: 10
                    type: integer
                  cooldownSeconds:
                    format: int32
                    maximum: 3600
                    minimum: 0
                    type: integer
                  maxDatabaseConnections:
                    format: int32
                    maximum: 10000
                    minimum: 10
                    type: integer
                  maxReplicas:
                    format: int32
                    maximum: 100
                    minimum: 1
                    type: integer
                  minReplicas:
                    format: int32
                    maximum: 100
                    minimum: 1
                    type: integer
                  mode:
                    enum:
                    - Auto
                    - Manual
                    type: string
                  onIneffectiveScaleUp:
                    enum:
                    - Revert
                    - Hold
                    - Ignore
                    type: string
                  scaleDownWindowSeconds:
                    format: int32
                    maximum: 3600
                    minimum: 10
                    type: integer
                  scaleUpWindowSeconds:
                    format: int32
                    maximum: 3600
                    minimum: 0
                    type: integer
                  targetBacklogAgeSeconds:
                    format: int32
                    maximum: 86400
                    minimum: 1
                    type: integer
                  utilizationPercent:
                    format: int32
                    maximum: 100
                    minimum: 10
                    type: integer
                type: object
              schemaRegistry:
                properties:
                  authentication:
                    properties:
                      passwordFrom:
                        properties:
                          secretKeyRef:
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - key
                            - name
                            type: object
                        required:
                        - secretKeyRef
                        type: object
                      tokenFrom:
                        properties:
                          secretKeyRef:
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - key
                            - name
                            type: object
                        required:
                        - secretKeyRef
                        type: object
                      username:
                        maxLength: 253
                        minLength: 1
                        type: string
                      usernameFrom:
                        properties:
                          secretKeyRef:
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - key
                            - name
                            type: object
                        required:
                        - secretKeyRef
                        type: object
                    type: object
                  avroInput:
                    enum:
                    - JSON
                    - Binary
                    type: string
                  headers:
                    items:
                      properties:
                        name:
                          maxLength: 100
                          minLength: 1
                          type: string
                        value:
                          maxLength: 1000
                          minLength: 1
                          pattern: ^[ -~]+$
                          type: string
                        valueFrom:
                          properties:
                            secretKeyRef:
                              properties:
                                key:
                                  maxLength: 253
                                  minLength: 1
                                  type: string
                                name:
                                  maxLength: 253
                                  minLength: 1
                                  type: string
                              required:
                              - key
                              - name
                              type: object
                          required:
                          - secretKeyRef
                          type: object
                      required:
                      - name
                      type: object
                    maxItems: 10
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  recordNameFrom:
                    properties:
                      column:
                        maxLength: 63
                        minLength: 1
                        type: string
                      header:
                        maxLength: 249
                        minLength: 1
                        type: string
                      value:
                        maxLength: 249
                        minLength: 1
                        type: string
                    type: object
                  subjectStrategy:
                    enum:
                    - Topic
                    - Record
                    - TopicRecord
                    type: string
                  tls:
                    properties:
                      caFrom:
                        properties:
                          configMapKeyRef:
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - key
                            - name
                            type: object
                          secretKeyRef:
                            properties:
                              key:
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - key
                            - name
                            type: object
                        type: object
                      clientCertificateFrom:
                        properties:
                          secretRef:
                            properties:
                              certificateKey:
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                              privateKeyKey:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - name
                            type: object
                        required:
                        - secretRef
                        type: object
                    type: object
                  url:
                    maxLength: 500
                    minLength: 1
                    type: string
                  versions:
                    additionalProperties:
                      format: int32
                      type: integer
                    maxProperties: 50
                    type: object
                required:
                - url
                type: object
              serviceAccount:
                properties:
                  aws:
                    properties:
                      roleARN:
                        maxLength: 2048
                        minLength: 1
                        type: string
                    required:
                    - roleARN
                    type: object
                type: object
              suspend:
                type: boolean
              table:
                maxLength: 127
                minLength: 1
                type: string
              tableRef:
                properties:
                  name:
                    maxLength: 63
                    minLength: 1
                    type: string
                  schema:
                    maxLength: 63
                    minLength: 1
                    type: string
                required:
                - name
                - schema
                type: object
              topic:
                maxLength: 249
                minLength: 1
                type: string
              topicFrom:
                properties:
                  column:
                    maxLength: 63
                    minLength: 1
                    type: string
                  template:
                    maxLength: 249
                    minLength: 1
                    type: string
                type: object
              tracing:
                properties:
                  collector:
                    properties:
                      authentication:
                        properties:
                          passwordFrom:
                            properties:
                              secretKeyRef:
                                properties:
                                  key:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                  name:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                required:
                                - key
                                - name
                                type: object
                            required:
                            - secretKeyRef
                            type: object
                          tokenFrom:
                            properties:
                              secretKeyRef:
                                properties:
                                  key:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                  name:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                required:
                                - key
                                - name
                                type: object
                            required:
                            - secretKeyRef
                            type: object
                          username:
                            maxLength: 253
                            minLength: 1
                            type: string
                          usernameFrom:
                            properties:
                              secretKeyRef:
                                properties:
                                  key:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                  name:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                required:
                                - key
                                - name
                                type: object
                            required:
                            - secretKeyRef
                            type: object
                        type: object
                      headers:
                        items:
                          properties:
                            name:
                              maxLength: 100
                              minLength: 1
                              type: string
                            value:
                              maxLength: 1000
                              minLength: 1
                              pattern: ^[ -~]+$
                              type: string
                            valueFrom:
                              properties:
                                secretKeyRef:
                                  properties:
                                    key:
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                    name:
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                  required:
                                  - key
                                  - name
                                  type: object
                              required:
                              - secretKeyRef
                              type: object
                          required:
                          - name
                          type: object
                        maxItems: 10
                        type: array
                        x-kubernetes-list-map-keys:
                        - name
                        x-kubernetes-list-type: map
                      tls:
                        properties:
                          caFrom:
                            properties:
                              configMapKeyRef:
                                properties:
                                  key:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                  name:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                required:
                                - key
                                - name
                                type: object
                              secretKeyRef:
                                properties:
                                  key:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                  name:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                required:
                                - key
                                - name
                                type: object
                            type: object
                          clientCertificateFrom:
                            properties:
                              secretRef:
                                properties:
                                  certificateKey:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                  name:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                  privateKeyKey:
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                required:
                                - name
                                type: object
                            required:
                            - secretRef
                            type: object
                        type: object
                      url:
                        maxLength: 500
                        minLength: 1
                        type: string
                    required:
                    - url
                    type: object
                  contextColumn:
                    maxLength: 63
                    minLength: 1
                    type: string
                type: object
              wakeUp:
                properties:
                  channel:
                    maxLength: 63
                    minLength: 1
                    type: string
                  mode:
                    enum:
                    - Auto
                    - Poll
                    - Notify
                    type: string
                type: object
            required:
            - database
            - kafka
            type: object
          status:
            default:
              observedGeneration: -1
            properties:
              backlog:
                properties:
                  arrivalsPerMinute:
                    format: int64
                    type: integer
                  blocked:
                    format: int64
                    type: integer
                  blockedBy:
                    items:
                      maxLength: 200
                      type: string
                    maxItems: 10
                    type: array
                    x-kubernetes-list-type: atomic
                  countLimit:
                    format: int64
                    type: integer
                  eligible:
                    format: int64
                    type: integer
                  estimatedRows:
                    format: int64
                    type: integer
                  expiredLeases:
                    format: int64
                    type: integer
                  failed:
                    format: int64
                    type: integer
                  inFlight:
                    format: int64
                    type: integer
                  oldestEligibleAgeSeconds:
                    format: int64
                    type: integer
                  oldestUnsentAgeSeconds:
                    format: int64
                    type: integer
                  publishedPerMinute:
                    format: int64
                    type: integer
                  reclaimedPerMinute:
                    format: int64
                    type: integer
                  rejectedStalePerMinute:
                    format: int64
                    type: integer
                  sampledAt:
                    format: date-time
                    type: string
                  tableBytes:
                    format: int64
                    type: integer
                type: object
              chartData:
                maxLength: 4096
                type: string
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
                maxItems: 32
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              eventsInDoubt:
                format: int64
                type: integer
              image:
                maxLength: 500
                type: string
              lease:
                properties:
                  claimP99Milliseconds:
                    format: int64
                    type: integer
                  pauseMaxMilliseconds:
                    format: int64
                    type: integer
                  recoverySeconds:
                    format: int64
                    type: integer
                  sendP99Milliseconds:
                    format: int64
                    type: integer
                  settleP99Milliseconds:
                    format: int64
                    type: integer
                  shortestSafeSeconds:
                    format: int64
                    type: integer
                type: object
              limits:
                items:
                  enum:
                  - attempts
                  - failed
                  - age
                  - token
                  type: string
                maxItems: 4
                type: array
                x-kubernetes-list-type: set
              observedGeneration:
                format: int64
                type: integer
              provisionedFor:
                maxLength: 64
                type: string
              readyReplicas:
                format: int32
                type: integer
              replicas:
                format: int32
                type: integer
              scaling:
                properties:
                  activeKeys:
                    format: int64
                    type: integer
                  baselineHasOutages:
                    type: boolean
                  baselinePerMinute:
                    format: int64
                    type: integer
                  desiredReplicas:
                    format: int32
                    type: integer
                  effective:
                    properties:
                      catchUpSeconds:
                        format: int32
                        type: integer
                      cooldownSeconds:
                        format: int32
                        type: integer
                      maxReplicas:
                        format: int32
                        type: integer
                      minReplicas:
                        format: int32
                        type: integer
                      mode:
                        maxLength: 64
                        type: string
                      onIneffectiveScaleUp:
                        maxLength: 64
                        type: string
                      scaleDownWindowSeconds:
                        format: int32
                        type: integer
                      scaleUpWindowSeconds:
                        format: int32
                        type: integer
                      targetBacklogAgeSeconds:
                        format: int32
                        type: integer
                      utilizationPercent:
                        format: int32
                        type: integer
                    required:
                    - catchUpSeconds
                    - cooldownSeconds
                    - maxReplicas
                    - minReplicas
                    - mode
                    - onIneffectiveScaleUp
                    - scaleDownWindowSeconds
                    - scaleUpWindowSeconds
                    - targetBacklogAgeSeconds
                    - utilizationPercent
                    type: object
                  estimatedDrainSeconds:
                    format: int64
                    type: integer
                  historyCompleteAt:
                    format: date-time
                    type: string
                  lastScaleFrom:
                    format: int32
                    type: integer
                  lastScaleTime:
                    format: date-time
                    type: string
                  lastScaleTo:
                    format: int32
                    type: integer
                  limitedBy:
                    maxLength: 64
                    type: string
                  message:
                    maxLength: 1024
                    type: string
                  perRelayPerMinute:
                    format: int64
                    type: integer
                  provenPerRelayPerMinute:
                    format: int64
                    type: integer
                  reason:
                    maxLength: 64
                    type: string
                  recent:
                    items:
                      properties:
                        from:
                          format: int32
                          type: integer
                        reason:
                          maxLength: 64
                          type: string
                        time:
                          format: date-time
                          type: string
                        to:
                          format: int32
                          type: integer
                      required:
                      - from
                      - time
                      - to
                      type: object
                    maxItems: 10
                    type: array
                    x-kubernetes-list-type: atomic
                  recommendedReplicas:
                    format: int32
                    type: integer
                  scaleUpBlockedUntil:
                    format: date-time
                    type: string
                type: object
              selector:
                maxLength: 500
                type: string
              spareReplicas:
                format: int32
                type: integer
              summary:
                properties:
                  blocked:
                    format: int64
                    type: integer
                  drainSeconds:
                    format: int64
                    type: integer
                  lagSeconds:
                    format: int64
                    type: integer
                  oldestUnsentSeconds:
                    format: int64
                    type: integer
                  ordering:
                    maxLength: 64
                    type: string
                  reason:
                    maxLength: 64
                    type: string
                  state:
                    maxLength: 64
                    type: string
                type: object
              topic:
                properties:
                  name:
                    maxLength: 249
                    type: string
                  partitions:
                    format: int32
                    type: integer
                  partitionsAddedAt:
                    format: date-time
                    type: string
                  partitionsBefore:
                    format: int32
                    type: integer
                type: object
              version:
                maxLength: 200
                type: string
            type: object
        required:
        - spec
        type: object
    served: false
    storage: false
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.replicas
        statusReplicasPath: .status.replicas
      status: {}
  - additionalPrinterColumns:
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.summary.state
      name: State
      type: string
    - description: relays that are ready
      jsonPath: .status.readyReplicas
      name: Relays
      type: integer
    - description: backlog age in seconds, without blocked rows
      jsonPath: .status.summary.lagSeconds
      name: Lag
      type: integer
    - description: the backlog age in seconds above which the fleet grows
      jsonPath: .status.scaling.effective.targetBacklogAgeSeconds
      name: Target
      type: integer
    - jsonPath: .status.summary.reason
      name: Reason
      type: string
    - description: rows that wait for an earlier event
      jsonPath: .status.summary.blocked
      name: Blocked
      type: integer
    - description: age in seconds of the oldest unpublished row, also of a blocked
        one
      jsonPath: .status.summary.oldestUnsentSeconds
      name: Oldest
      type: integer
    - description: the ordering mode
      jsonPath: .status.summary.ordering
      name: Ordering
      type: string
    - description: age of the numbers
      jsonPath: .status.backlog.sampledAt
      name: Sampled
      type: date
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.scaling.desiredReplicas
      name: Desired
      priority: 1
      type: integer
    - jsonPath: .status.scaling.effective.minReplicas
      name: Min
      priority: 1
      type: integer
    - jsonPath: .status.scaling.effective.maxReplicas
      name: Max
      priority: 1
      type: integer
    - jsonPath: .status.scaling.limitedBy
      name: Limited-By
      priority: 1
      type: string
    - jsonPath: .status.scaling.reason
      name: Decision
      priority: 1
      type: string
    - jsonPath: .status.scaling.lastScaleTime
      name: Last-Scale
      priority: 1
      type: date
    - jsonPath: .status.backlog.failed
      name: Failed
      priority: 1
      type: integer
    - jsonPath: .spec.topic
      name: Topic
      priority: 1
      type: string
    - jsonPath: .status.backlog.blockedBy
      name: Blocked-By
      priority: 1
      type: string
    - description: seconds left while the fleet is catching up
      jsonPath: .status.summary.drainSeconds
      name: Drain
      priority: 1
      type: integer
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: OutboxRelay is a fleet of relays that publish the rows of one
          PostgreSQL outbox table to Kafka. Its name can have at most 50 characters
          and no dot, because pods and labels are named after it.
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
            description: |-
              spec is the desired state. You can change every field, and the operator never writes to it.

              Changes to scaling, replicas, suspend, backlog, provision, podMonitor and networkPolicy take effect without a restart. Any other change starts a rolling update, which removes an old relay only after a new one is ready. If you change the delivery, the ordering or the mapping that claims use, the new relays become ready but do not claim rows until the last old one has stopped.

              The API server accepts fields that contradict the mapping or its preset. The fleet then becomes Stalled with the reason SettingsInvalid, and running relays keep their previous settings. Run "relayfleet validate" to catch such mistakes beforehand.

              Secrets and ConfigMaps must be in the same namespace. If one is missing, the relays report that and wait for it. When its content changes, they test it on a separate connection and switch to it within two minutes, without a restart. Invalid or deleted content does not affect running relays. To replace an immutable Secret or ConfigMap, use a new name, because Kubernetes keeps serving the old content to pods.

              The length of PostgreSQL names and status values is counted in bytes.
            properties:
              backlog:
                description: backlog sets the thresholds of the BacklogOverLimit condition,
                  which do not affect scaling. A change applies when the relays next
                  report.
                properties:
                  limitBytes:
                    description: 'limitBytes is the threshold for the table''s size
                      on disk, including indexes and published rows. Default: no limit.'
                    format: int64
                    maximum: 1000000000000000
                    minimum: 1048576
                    type: integer
                  limitRows:
                    description: 'limitRows is the threshold for eligible plus blocked
                      rows. A value of 10000 or more is compared with status.backlog.estimatedRows.
                      Default: no limit.'
                    format: int64
                    maximum: 1000000000000
                    minimum: 1
                    type: integer
                type: object
              batchSize:
                description: 'batchSize is the maximum number of rows per claim. Default:
                  1000; 500 with claims in rows.'
                format: int32
                maximum: 10000
                minimum: 1
                type: integer
              cloudEvents:
                description: 'cloudEvents adds CloudEvents headers in binary mode.
                  Default: none.'
                properties:
                  source:
                    description: 'source is the source attribute: a URI or a relative
                      reference, such as /shop/orders.'
                    maxLength: 500
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: write a URI or a relative reference, such as /shop/orders,
                        with %20 for a space
                      rule: self.matches('^([a-zA-Z][a-zA-Z0-9+.-]*:|[-a-zA-Z0-9._~!$&()*+,;=@]*(/|$))([-a-zA-Z0-9._~!$&()*+,;=@:/?#]|%[0-9a-fA-F]{2})*$')
                  typeFrom:
                    description: typeFrom provides the type attribute. An event without
                      a type becomes FAILED.
                    properties:
                      column:
                        description: 'column is the column to read it from: text,
                          uuid, a number or an enum.'
                        maxLength: 63
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      header:
                        description: header is the event header to read it from.
                        maxLength: 249
                        minLength: 1
                        type: string
                      value:
                        description: value is a constant for all events.
                        maxLength: 249
                        minLength: 1
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: write exactly one of column, header and value
                      rule: '[has(self.column), has(self.header), has(self.value)].exists_one(isSet,
                        isSet)'
                required:
                - source
                - typeFrom
                type: object
              commonMetadata:
                description: 'commonMetadata adds labels and annotations to every
                  object that the operator creates for the fleet and its replays,
                  including pods. A change that affects the pods replaces the relays.
                  The OutboxRelay''s own metadata is never copied. Default: none.'
                properties:
                  annotations:
                    additionalProperties:
                      description: AnnotationValue is the value of an annotation.
                      maxLength: 4096
                      type: string
                    description: annotations are added to every object, but pod.annotations
                      take precedence. Annotations for the operator, Deployments,
                      cloud identities, AppArmor and seccomp are not allowed.
                    maxProperties: 20
                    type: object
                    x-kubernetes-validations:
                    - message: 'write annotations as name or prefix/name: letters,
                        digits, ''-'', ''_'' and ''.'''
                      rule: self.all(k, k.matches('^([a-z0-9]([-a-z0-9.]{0,250}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                    - message: 'annotations of relayfleet.io/, Deployments, AppArmor
                        and seccomp are reserved: choose other names'
                      rule: self.all(k, !k.matches('relayfleet[.]io/|(apparmor|seccomp)[.]security[.]|^deployment[.]kubernetes[.]io/|^deprecated[.]deployment[.]'))
                    - message: 'annotations must not bind the service account to a
                        cloud role: write serviceAccount or identity'
                      rule: self.all(k, !k.matches('^(eks[.]amazonaws[.]com|iam[.]gke[.]io|azure[.]workload[.]identity)/'))
                  labels:
                    additionalProperties:
                      description: LabelValue is the value of a label.
                      maxLength: 63
                      type: string
                      x-kubernetes-validations:
                      - message: 'write the value of a label: letters, digits, ''-'',
                          ''_'' and ''.'''
                        rule: self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                    description: labels are added to every object, but pod.labels
                      and podMonitor.labels take precedence. Labels that the operator
                      or Kubernetes sets are reserved.
                    maxProperties: 20
                    type: object
                    x-kubernetes-validations:
                    - message: 'write labels as name or prefix/name: letters, digits,
                        ''-'', ''_'' and ''.'''
                      rule: self.all(k, k.matches('^([a-z0-9]([-a-z0-9.]{0,250}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                    - message: 'the operator and Kubernetes set relayfleet.io/, app.kubernetes.io/name,
                        instance, component, part-of and managed-by, pod-template-hash
                        and the labels of Jobs: choose other names'
                      rule: self.all(k, !k.matches('relayfleet[.]io/|^app[.]kubernetes[.]io/(name|instance|component|part-of|managed-by)$|^batch[.]kubernetes[.]io/|^(pod-template-hash|job-name|controller-uid)$'))
                type: object
              database:
                description: database configures the PostgreSQL connection.
                properties:
                  host:
                    description: host is the server's name or IP address, as an alternative
                      to uriFrom. With it, you also need name, either username or
                      usernameFrom, and either passwordFrom or identity.
                    maxLength: 253
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: write a host name or an IP address, without scheme,
                        port or brackets
                      rule: self.matches('^([a-zA-Z0-9][a-zA-Z0-9._-]*|[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*)$')
                  identity:
                    description: identity logs in to a database on AWS, Azure or Google
                      Cloud with the pod's identity, instead of passwordFrom or the
                      password in the URI. Requires TLS.
                    properties:
                      aws:
                        description: aws signs each login with the IAM role that the
                          pod gets from IRSA or EKS Pod Identity. The node's role
                          is never used.
                        properties:
                          region:
                            description: region is the server's region, such as eu-central-1.
                            maxLength: 40
                            minLength: 1
                            type: string
                            x-kubernetes-validations:
                            - message: write a region, such as eu-central-1
                              rule: self.matches('^[a-z]+(-[a-z]+)+-[0-9]+$')
                        required:
                        - region
                        type: object
                      azure:
                        description: azure logs in to Azure Database for PostgreSQL
                          with a Microsoft Entra token. Only for the database, with
                          tls.mode VerifyFull.
                        properties:
                          clientID:
                            description: clientID is the client ID of the managed
                              identity or application.
                            maxLength: 36
                            minLength: 1
                            type: string
                            x-kubernetes-validations:
                            - message: write a UUID, such as 11111111-2222-3333-4444-555555555555
                              rule: self.matches('^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$')
                          endpoint:
                            description: 'endpoint is Entra''s address. Default: `https://login.microsoftonline.com`.'
                            maxLength: 270
                            minLength: 1
                            type: string
                            x-kubernetes-validations:
                            - message: write https://HOST or https://HOST:PORT
                              rule: self.matches('^https://[a-zA-Z0-9.-]+(:[0-9]+)?/?$')
                          tenantID:
                            description: tenantID is the ID of the Entra tenant.
                            maxLength: 36
                            minLength: 1
                            type: string
                            x-kubernetes-validations:
                            - message: write a UUID, such as 11111111-2222-3333-4444-555555555555
                              rule: self.matches('^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$')
                        required:
                        - clientID
                        - tenantID
                        type: object
                      caFrom:
                        description: 'caFrom selects the trusted CA certificates for
                          the Azure or Google endpoints. Default: the image''s CA
                          bundle.'
                        properties:
                          configMapKeyRef:
                            description: configMapKeyRef selects a key of a ConfigMap.
                              Set this or secretKeyRef.
                            properties:
                              key:
                                description: key is the key in its data.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the object''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                              name:
                                description: name is the object's name.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write the name of an object in this namespace:
                                    lower case letters, digits, ''-'' and ''.'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            required:
                            - key
                            - name
                            type: object
                          secretKeyRef:
                            description: secretKeyRef selects a key of a Secret. Set
                              this or configMapKeyRef.
                            properties:
                              key:
                                description: key is the key in its data.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the object''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                              name:
                                description: name is the object's name.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write the name of an object in this namespace:
                                    lower case letters, digits, ''-'' and ''.'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            required:
                            - key
                            - name
                            type: object
                        type: object
                        x-kubernetes-validations:
                        - message: write exactly one of secretKeyRef and configMapKeyRef
                          rule: has(self.secretKeyRef) != has(self.configMapKeyRef)
                      google:
                        description: google logs in to Cloud SQL or Managed Service
                          for Apache Kafka as a Google service account. Requires tls.mode
                          VerifyFull or, for the database, VerifyCA with tls.caFrom.
                        properties:
                          iamEndpoint:
                            description: 'iamEndpoint is the address of the IAM credentials
                              service. Default: `https://iamcredentials.googleapis.com`.'
                            maxLength: 270
                            minLength: 1
                            type: string
                            x-kubernetes-validations:
                            - message: write https://HOST or https://HOST:PORT
                              rule: self.matches('^https://[a-zA-Z0-9.-]+(:[0-9]+)?/?$')
                          provider:
                            description: provider is the workload identity provider
                              that trusts the cluster. For GKE it is `identitynamespace:PROJECT.svc.id.goog:ISSUER`,
                              with the URL of the cluster's token issuer. For another
                              cluster it is `//iam.googleapis.com/projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME`.
                            maxLength: 400
                            minLength: 1
                            type: string
                            x-kubernetes-validations:
                            - message: write identitynamespace:PROJECT.svc.id.goog:ISSUER
                                for GKE, or //iam.googleapis.com/projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME
                              rule: self.matches('^identitynamespace:[a-z0-9.-]+[.]svc[.]id[.]goog:https://[a-zA-Z0-9./_:-]+$')
                                || self.matches('^//iam[.]googleapis[.]com/projects/[0-9]+/locations/global/workloadIdentityPools/[a-z0-9-]+/providers/[a-z0-9-]+$')
                          serviceAccount:
                            description: serviceAccount is the email address of the
                              Google service account.
                            maxLength: 254
                            minLength: 1
                            type: string
                            x-kubernetes-validations:
                            - message: write the address of a service account, such
                                as relay@shop.iam.gserviceaccount.com
                              rule: self.matches('^[a-z0-9-]+@[a-z0-9.-]+[.]gserviceaccount[.]com$')
                          stsEndpoint:
                            description: 'stsEndpoint is the address of the Security
                              Token Service, for example behind Private Service Connect.
                              Default: `https://sts.googleapis.com`.'
                            maxLength: 270
                            minLength: 1
                            type: string
                            x-kubernetes-validations:
                            - message: write https://HOST or https://HOST:PORT
                              rule: self.matches('^https://[a-zA-Z0-9.-]+(:[0-9]+)?/?$')
                        required:
                        - provider
                        - serviceAccount
                        type: object
                    type: object
                    x-kubernetes-validations:
                    - message: 'write a provider: aws, azure or google, and only one'
                      rule: '[has(self.aws), has(self.azure), has(self.google)].exists_one(isSet,
                        isSet)'
                    - message: aws takes no caFrom
                      rule: '!has(self.aws) || !has(self.caFrom)'
                  name:
                    description: name is the database name. Requires host.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: write a database name without '@' and '/'
                      rule: '!self.contains(''@'') && !self.contains(''/'')'
                    - message: 'write at most 63 bytes: PostgreSQL truncates longer
                        names, and non-ASCII characters take several bytes'
                      rule: size(bytes(self)) <= 63
                    - message: 'write a name without NUL: PostgreSQL does not allow
                        it'
                      rule: '!self.contains(''\u0000'')'
                  passwordFrom:
                    description: passwordFrom selects the role's password. Requires
                      host.
                    properties:
                      secretKeyRef:
                        description: secretKeyRef selects a key of a Secret.
                        properties:
                          key:
                            description: key is the key in its data.
                            maxLength: 253
                            minLength: 1
                            type: string
                            x-kubernetes-validations:
                            - message: 'write a key of the object''s data: letters,
                                digits, ''-'', ''_'' and ''.'', not starting with
                                two dots'
                              rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                && self != '.'
                          name:
                            description: name is the object's name.
                            maxLength: 253
                            minLength: 1
                            type: string
                            x-kubernetes-validations:
                            - message: 'write the name of an object in this namespace:
                                lower case letters, digits, ''-'' and ''.'''
                              rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                        required:
                        - key
                        - name
                        type: object
                    required:
                    - secretKeyRef
                    type: object
                  pooling:
                    description: 'pooling is Session if a connection keeps its server
                      session, or Transaction behind a pooler in transaction mode.
                      Claims by shard need Session. With Transaction, nothing prevents
                      two fleets from using the same table. Default: Session.'
                    enum:
                    - Session
                    - Transaction
                    type: string
                  port:
                    description: 'port is the server''s port. Requires host. Default:
                      5432.'
                    format: int32
                    maximum: 65535
                    minimum: 1
                    type: integer
                  tls:
                    description: 'tls configures TLS to the server. Default: VerifyFull
                      with the image''s CA bundle.'
                    properties:
                      caFrom:
                        description: 'caFrom selects the trusted CA certificates,
                          in PEM format. Requires mode VerifyFull or VerifyCA. Default:
                          the image''s CA bundle.'
                        properties:
                          configMapKeyRef:
                            description: configMapKeyRef selects a key of a ConfigMap.
                              Set this or secretKeyRef.
                            properties:
                              key:
                                description: key is the key in its data.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the object''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                              name:
                                description: name is the object's name.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write the name of an object in this namespace:
                                    lower case letters, digits, ''-'' and ''.'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            required:
                            - key
                            - name
                            type: object
                          secretKeyRef:
                            description: secretKeyRef selects a key of a Secret. Set
                              this or configMapKeyRef.
                            properties:
                              key:
                                description: key is the key in its data.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the object''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                              name:
                                description: name is the object's name.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write the name of an object in this namespace:
                                    lower case letters, digits, ''-'' and ''.'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            required:
                            - key
                            - name
                            type: object
                        type: object
                        x-kubernetes-validations:
                        - message: write exactly one of secretKeyRef and configMapKeyRef
                          rule: has(self.secretKeyRef) != has(self.configMapKeyRef)
                      clientCertificateFrom:
                        description: clientCertificateFrom selects the client certificate
                          for mutual TLS. Not allowed with mode Disable.
                        properties:
                          secretRef:
                            description: secretRef selects the Secret with the certificate
                              and private key.
                            properties:
                              certificateKey:
                                description: 'certificateKey is the key that holds
                                  the PEM certificate. Default: tls.crt.'
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the Secret''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                              name:
                                description: name is the Secret's name.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write the name of a Secret in this namespace:
                                    lower case letters, digits, ''-'' and ''.'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              privateKeyKey:
                                description: 'privateKeyKey is the key that holds
                                  the PEM private key. Default: tls.key.'
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the Secret''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                            required:
                            - name
                            type: object
                        required:
                        - secretRef
                        type: object
                      mode:
                        description: 'mode is VerifyFull (verify certificate and host
                          name), VerifyCA (skip the host name if caFrom has your own
                          CA), Require (encrypt without verification) or Disable (no
                          encryption). A stricter sslmode in the URI takes precedence.
                          Default: VerifyFull.'
                        enum:
                        - VerifyFull
                        - VerifyCA
                        - Require
                        - Disable
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: 'caFrom is not used with mode Require or Disable: write
                        mode VerifyFull or VerifyCA, or leave caFrom out'
                      rule: '!has(self.caFrom) || !has(self.mode) || self.mode in
                        [''VerifyFull'', ''VerifyCA'']'
                    - message: 'clientCertificateFrom is not used with mode Disable:
                        write another mode, or leave it out'
                      rule: '!has(self.clientCertificateFrom) || !has(self.mode) ||
                        self.mode != ''Disable'''
                  uriFrom:
                    description: uriFrom selects a connection URI of the form `postgresql://user:password@host:port/database`.
                      Set either uriFrom or host.
                    properties:
                      secretKeyRef:
                        description: secretKeyRef selects a key of a Secret.
                        properties:
                          key:
                            description: key is the key in its data.
                            maxLength: 253
                            minLength: 1
                            type: string
                            x-kubernetes-validations:
                            - message: 'write a key of the object''s data: letters,
                                digits, ''-'', ''_'' and ''.'', not starting with
                                two dots'
                              rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                && self != '.'
                          name:
                            description: name is the object's name.
                            maxLength: 253
                            minLength: 1
                            type: string
                            x-kubernetes-validations:
                            - message: 'write the name of an object in this namespace:
                                lower case letters, digits, ''-'' and ''.'''
                              rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                        required:
                        - key
                        - name
                        type: object
                    required:
                    - secretKeyRef
                    type: object
                  username:
                    description: username is the role name, as an alternative to usernameFrom.
                      Requires host.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'write at most 63 bytes: PostgreSQL truncates longer
                        names, and non-ASCII characters take several bytes'
                      rule: size(bytes(self)) <= 63
                    - message: 'write a name without NUL: PostgreSQL does not allow
                        it'
                      rule: '!self.contains(''\u0000'')'
                  usernameFrom:
                    description: usernameFrom selects the role name. Requires host.
                    properties:
                      secretKeyRef:
                        description: secretKeyRef selects a key of a Secret.
                        properties:
                          key:
                            description: key is the key in its data.
                            maxLength: 253
                            minLength: 1
                            type: string
                            x-kubernetes-validations:
                            - message: 'write a key of the object''s data: letters,
                                digits, ''-'', ''_'' and ''.'', not starting with
                                two dots'
                              rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                && self != '.'
                          name:
                            description: name is the object's name.
                            maxLength: 253
                            minLength: 1
                            type: string
                            x-kubernetes-validations:
                            - message: 'write the name of an object in this namespace:
                                lower case letters, digits, ''-'' and ''.'''
                              rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                        required:
                        - key
                        - name
                        type: object
                    required:
                    - secretKeyRef
                    type: object
                type: object
                x-kubernetes-validations:
                - message: write either uriFrom, or host, name, usernameFrom and passwordFrom
                    with an optional port; username can replace usernameFrom, and
                    identity can replace passwordFrom
                  rule: 'has(self.uriFrom) ? !(has(self.host) || has(self.port) ||
                    has(self.name) || has(self.username) || has(self.usernameFrom)
                    || has(self.passwordFrom)) : has(self.host) && has(self.name)
                    && has(self.username) != has(self.usernameFrom) && has(self.passwordFrom)
                    != has(self.identity)'
                - message: 'identity would send its token in clear text: write another
                    tls.mode'
                  rule: '!has(self.identity) || self.?tls.?mode.orValue(''VerifyFull'')
                    != ''Disable'''
                - message: 'other servers accept a token of Azure too, so the server
                    must be verified: write tls.mode VerifyFull'
                  rule: '!self.?identity.?azure.hasValue() || self.?tls.?mode.orValue(''VerifyFull'')
                    == ''VerifyFull'''
                - message: 'other servers accept a token of Google too, so the server
                    must be verified: write tls.mode VerifyFull, or VerifyCA with
                    the instance''s own CA in caFrom'
                  rule: '!self.?identity.?google.hasValue() || self.?tls.?mode.orValue(''VerifyFull'')
                    == ''VerifyFull'' || self.tls.mode == ''VerifyCA'' && has(self.tls.caFrom)'
              delivery:
                description: 'delivery is AtLeastOnce (a crash can cause duplicates)
                  or ExactlyOnce (each event is appended to its topic once, or counted
                  in status.eventsInDoubt). ExactlyOnce requires claims by shard and
                  the table relayfleet_journal, which "relayfleet schema apply --delivery
                  ExactlyOnce" creates. Default: AtLeastOnce.'
                enum:
                - AtLeastOnce
                - ExactlyOnce
                type: string
              destination:
                default:
                  protect: true
                description: destination guards against publishing the table to another
                  Kafka cluster or topic by accident. Because published rows are deleted,
                  such a mistake would lose events.
                properties:
                  protect:
                    default: true
                    description: 'protect records this resource and its Kafka cluster,
                      topic and topicFrom in the relayfleet_destination table. A fleet
                      with a different destination then cannot take over the outbox,
                      even while this one is suspended. Once the fleet has published,
                      provision refuses to create a table or topic with a new name.
                      Fleets respect an existing record whatever this field says.
                      Default: true.'
                    type: boolean
                  replaces:
                    description: 'replaces confirms an intended change by naming what
                      this fleet replaces: the destination recorded by another fleet,
                      or its own previous table or topic. If a fleet is refused, its
                      condition tells you what to set here. Default: nothing.'
                    properties:
                      clusterID:
                        description: 'clusterID is the recorded id of the Kafka cluster.
                          Default: this fleet''s cluster.'
                        maxLength: 255
                        minLength: 1
                        pattern: ^[ -~]*$
                        type: string
                      table:
                        description: table is the fleet's previous table, as "schema.table".
                          It allows provision to create a table with a new name.
                        maxLength: 127
                        minLength: 1
                        type: string
                      topic:
                        description: 'topic is the recorded topic. Default: spec.topic.'
                        maxLength: 249
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write a Kafka topic name: letters, digits, ''.'',
                            ''_'' and ''-'', and not just dots'
                          rule: self.matches('^[a-zA-Z0-9._-]+$') && self != '.' &&
                            self != '..'
                      topicFrom:
                        description: 'topicFrom is the recorded topicFrom. Default:
                          this fleet''s own.'
                        properties:
                          column:
                            description: column is the column with the topic. Rows
                              with NULL go to spec.topic. Set this or template.
                            maxLength: 63
                            minLength: 1
                            type: string
                            x-kubernetes-validations:
                            - message: 'write at most 63 bytes: PostgreSQL truncates
                                longer names, and non-ASCII characters take several
                                bytes'
                              rule: size(bytes(self)) <= 63
                            - message: 'write a name without NUL: PostgreSQL does
                                not allow it'
                              rule: '!self.contains(''\u0000'')'
                          template:
                            description: template is a topic name in which each {column}
                              is replaced by the row's value. A template without placeholders
                              sends all rows to one topic. Set this or column.
                            maxLength: 249
                            minLength: 1
                            type: string
                            x-kubernetes-validations:
                            - message: write a valid topic, with every column in braces,
                                such as outbox.event.{aggregatetype}
                              rule: self.matches('^[a-zA-Z0-9._-]*([{][^{}]{1,63}[}][a-zA-Z0-9._-]*)*$')
                                && self != '.' && self != '..'
                            - message: write columns of at most 63 bytes, without
                                NUL
                              rule: self.split('{').all(part, !part.contains('}')
                                || (size(bytes(part.split('}')[0])) <= 63 && !part.contains('\u0000')))
                        type: object
                        x-kubernetes-validations:
                        - message: write exactly one of column and template
                          rule: has(self.column) != has(self.template)
                    type: object
                type: object
              encoding:
                description: 'encoding writes keys and values the way a Kafka Connect
                  converter does behind Debezium''s outbox event router. Default:
                  keys are sent unchanged, and values follow schemaRegistry.'
                properties:
                  key:
                    description: 'key is Plain (StringConverter), JSON or JSONWithSchema
                      (JsonConverter without and with schemas), or Avro (version 1
                      of the subject TOPIC-key, unless schemaRegistry.versions pins
                      another). Changing it moves keys to other partitions. Default:
                      like Plain, with a warning if the registry has a key subject.'
                    enum:
                    - Plain
                    - JSON
                    - JSONWithSchema
                    - Avro
                    type: string
                  value:
                    description: 'value is Plain (unchanged, even with a registry),
                      or sends the payload as one string: JSONString or JSONStringWithSchema
                      (JsonConverter without and with schemas), or AvroString (subject
                      TOPIC-value). Default: the registered schema with schemaRegistry,
                      otherwise Plain.'
                    enum:
                    - Plain
                    - JSONString
                    - JSONStringWithSchema
                    - AvroString
                    type: string
                type: object
              image:
                description: 'image pins the relay image. If it does not support a
                  field that you have set, the status reports ImageTooOld. Default:
                  the operator''s image, which follows operator upgrades.'
                maxLength: 500
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: write an image reference without spaces, such as registry.example.com/relayfleet:v1
                  rule: self.matches('^[^ \t\n]+$')
              kafka:
                description: kafka configures the Kafka connection.
                properties:
                  authentication:
                    description: 'authentication configures SASL. PLAIN and OAUTHBEARER
                      require tls. Default: no authentication.'
                    properties:
                      extensions:
                        additionalProperties:
                          description: ExtensionValue is the value of a SASL extension.
                          maxLength: 500
                          type: string
                          x-kubernetes-validations:
                          - message: write an extension value in printable ASCII,
                              not empty
                            rule: self.matches('^[ -~]+$')
                        description: extensions are SASL extensions for OAUTHBEARER,
                          such as Confluent Cloud's logicalCluster and identityPoolId.
                          Names can contain only letters, and values up to 500 printable
                          ASCII characters.
                        maxProperties: 10
                        type: object
                        x-kubernetes-validations:
                        - message: write extension names in letters only, such as
                            logicalCluster; auth is reserved
                          rule: self.all(k, k.matches('^[A-Za-z]+$') && k != 'auth')
                      identity:
                        description: identity logs in to Amazon MSK or Google's Managed
                          Kafka with the pod's identity. Only for OAUTHBEARER, as
                          an alternative to oauth.
                        properties:
                          aws:
                            description: aws signs each login with the IAM role that
                              the pod gets from IRSA or EKS Pod Identity. The node's
                              role is never used.
                            properties:
                              region:
                                description: region is the server's region, such as
                                  eu-central-1.
                                maxLength: 40
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: write a region, such as eu-central-1
                                  rule: self.matches('^[a-z]+(-[a-z]+)+-[0-9]+$')
                            required:
                            - region
                            type: object
                          azure:
                            description: azure logs in to Azure Database for PostgreSQL
                              with a Microsoft Entra token. Only for the database,
                              with tls.mode VerifyFull.
                            properties:
                              clientID:
                                description: clientID is the client ID of the managed
                                  identity or application.
                                maxLength: 36
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: write a UUID, such as 11111111-2222-3333-4444-555555555555
                                  rule: self.matches('^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$')
                              endpoint:
                                description: 'endpoint is Entra''s address. Default:
                                  `https://login.microsoftonline.com`.'
                                maxLength: 270
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: write https://HOST or https://HOST:PORT
                                  rule: self.matches('^https://[a-zA-Z0-9.-]+(:[0-9]+)?/?$')
                              tenantID:
                                description: tenantID is the ID of the Entra tenant.
                                maxLength: 36
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: write a UUID, such as 11111111-2222-3333-4444-555555555555
                                  rule: self.matches('^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$')
                            required:
                            - clientID
                            - tenantID
                            type: object
                          caFrom:
                            description: 'caFrom selects the trusted CA certificates
                              for the Azure or Google endpoints. Default: the image''s
                              CA bundle.'
                            properties:
                              configMapKeyRef:
                                description: configMapKeyRef selects a key of a ConfigMap.
                                  Set this or secretKeyRef.
                                properties:
                                  key:
                                    description: key is the key in its data.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write a key of the object''s data:
                                        letters, digits, ''-'', ''_'' and ''.'', not
                                        starting with two dots'
                                      rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                        && self != '.'
                                  name:
                                    description: name is the object's name.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write the name of an object in this
                                        namespace: lower case letters, digits, ''-''
                                        and ''.'''
                                      rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                                required:
                                - key
                                - name
                                type: object
                              secretKeyRef:
                                description: secretKeyRef selects a key of a Secret.
                                  Set this or configMapKeyRef.
                                properties:
                                  key:
                                    description: key is the key in its data.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write a key of the object''s data:
                                        letters, digits, ''-'', ''_'' and ''.'', not
                                        starting with two dots'
                                      rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                        && self != '.'
                                  name:
                                    description: name is the object's name.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write the name of an object in this
                                        namespace: lower case letters, digits, ''-''
                                        and ''.'''
                                      rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                                required:
                                - key
                                - name
                                type: object
                            type: object
                            x-kubernetes-validations:
                            - message: write exactly one of secretKeyRef and configMapKeyRef
                              rule: has(self.secretKeyRef) != has(self.configMapKeyRef)
                          google:
                            description: google logs in to Cloud SQL or Managed Service
                              for Apache Kafka as a Google service account. Requires
                              tls.mode VerifyFull or, for the database, VerifyCA with
                              tls.caFrom.
                            properties:
                              iamEndpoint:
                                description: 'iamEndpoint is the address of the IAM
                                  credentials service. Default: `https://iamcredentials.googleapis.com`.'
                                maxLength: 270
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: write https://HOST or https://HOST:PORT
                                  rule: self.matches('^https://[a-zA-Z0-9.-]+(:[0-9]+)?/?$')
                              provider:
                                description: provider is the workload identity provider
                                  that trusts the cluster. For GKE it is `identitynamespace:PROJECT.svc.id.goog:ISSUER`,
                                  with the URL of the cluster's token issuer. For
                                  another cluster it is `//iam.googleapis.com/projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME`.
                                maxLength: 400
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: write identitynamespace:PROJECT.svc.id.goog:ISSUER
                                    for GKE, or //iam.googleapis.com/projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME
                                  rule: self.matches('^identitynamespace:[a-z0-9.-]+[.]svc[.]id[.]goog:https://[a-zA-Z0-9./_:-]+$')
                                    || self.matches('^//iam[.]googleapis[.]com/projects/[0-9]+/locations/global/workloadIdentityPools/[a-z0-9-]+/providers/[a-z0-9-]+$')
                              serviceAccount:
                                description: serviceAccount is the email address of
                                  the Google service account.
                                maxLength: 254
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: write the address of a service account,
                                    such as relay@shop.iam.gserviceaccount.com
                                  rule: self.matches('^[a-z0-9-]+@[a-z0-9.-]+[.]gserviceaccount[.]com$')
                              stsEndpoint:
                                description: 'stsEndpoint is the address of the Security
                                  Token Service, for example behind Private Service
                                  Connect. Default: `https://sts.googleapis.com`.'
                                maxLength: 270
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: write https://HOST or https://HOST:PORT
                                  rule: self.matches('^https://[a-zA-Z0-9.-]+(:[0-9]+)?/?$')
                            required:
                            - provider
                            - serviceAccount
                            type: object
                        type: object
                        x-kubernetes-validations:
                        - message: 'write a provider: aws, azure or google, and only
                            one'
                          rule: '[has(self.aws), has(self.azure), has(self.google)].exists_one(isSet,
                            isSet)'
                        - message: aws takes no caFrom
                          rule: '!has(self.aws) || !has(self.caFrom)'
                      oauth:
                        description: oauth fetches tokens with the client credentials
                          grant. Only for OAUTHBEARER, which requires one of oauth,
                          tokenFrom and identity.
                        properties:
                          audience:
                            description: audience is the audience to request.
                            maxLength: 500
                            minLength: 1
                            type: string
                          caFrom:
                            description: 'caFrom selects the trusted CA certificates
                              for the token endpoint. Default: the image''s CA bundle.'
                            properties:
                              configMapKeyRef:
                                description: configMapKeyRef selects a key of a ConfigMap.
                                  Set this or secretKeyRef.
                                properties:
                                  key:
                                    description: key is the key in its data.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write a key of the object''s data:
                                        letters, digits, ''-'', ''_'' and ''.'', not
                                        starting with two dots'
                                      rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                        && self != '.'
                                  name:
                                    description: name is the object's name.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write the name of an object in this
                                        namespace: lower case letters, digits, ''-''
                                        and ''.'''
                                      rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                                required:
                                - key
                                - name
                                type: object
                              secretKeyRef:
                                description: secretKeyRef selects a key of a Secret.
                                  Set this or configMapKeyRef.
                                properties:
                                  key:
                                    description: key is the key in its data.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write a key of the object''s data:
                                        letters, digits, ''-'', ''_'' and ''.'', not
                                        starting with two dots'
                                      rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                        && self != '.'
                                  name:
                                    description: name is the object's name.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write the name of an object in this
                                        namespace: lower case letters, digits, ''-''
                                        and ''.'''
                                      rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                                required:
                                - key
                                - name
                                type: object
                            type: object
                            x-kubernetes-validations:
                            - message: write exactly one of secretKeyRef and configMapKeyRef
                              rule: has(self.secretKeyRef) != has(self.configMapKeyRef)
                          clientID:
                            description: clientID is the OAuth client ID.
                            maxLength: 253
                            minLength: 1
                            type: string
                          clientSecretFrom:
                            description: clientSecretFrom selects the OAuth client
                              secret.
                            properties:
                              secretKeyRef:
                                description: secretKeyRef selects a key of a Secret.
                                properties:
                                  key:
                                    description: key is the key in its data.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write a key of the object''s data:
                                        letters, digits, ''-'', ''_'' and ''.'', not
                                        starting with two dots'
                                      rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                        && self != '.'
                                  name:
                                    description: name is the object's name.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write the name of an object in this
                                        namespace: lower case letters, digits, ''-''
                                        and ''.'''
                                      rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                                required:
                                - key
                                - name
                                type: object
                            required:
                            - secretKeyRef
                            type: object
                          scope:
                            description: scope is the scope to request.
                            maxLength: 500
                            minLength: 1
                            type: string
                          tokenEndpoint:
                            description: tokenEndpoint is the URL that issues tokens.
                              It must use https, except on loopback.
                            maxLength: 500
                            minLength: 1
                            type: string
                            x-kubernetes-validations:
                            - message: write an https address without user and fragment
                                (http only on loopback), such as https://login.example.com/oauth2/token
                              rule: isURL(self) && (self.matches('^https://[^/@#?
                                ]+([/?][^# ]*)?$') || self.matches('^http://(localhost|127([.][0-9]{1,3}){3}|[[]::1[]])(:[0-9]+)?([/?][^#
                                ]*)?$'))
                        required:
                        - clientID
                        - clientSecretFrom
                        - tokenEndpoint
                        type: object
                      passwordFrom:
                        description: passwordFrom selects the password. Required with
                          PLAIN and SCRAM, not allowed with OAUTHBEARER.
                        properties:
                          secretKeyRef:
                            description: secretKeyRef selects a key of a Secret.
                            properties:
                              key:
                                description: key is the key in its data.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the object''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                              name:
                                description: name is the object's name.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write the name of an object in this namespace:
                                    lower case letters, digits, ''-'' and ''.'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            required:
                            - key
                            - name
                            type: object
                        required:
                        - secretKeyRef
                        type: object
                      tokenFrom:
                        description: tokenFrom selects a bearer token that another
                          program renews. Only for OAUTHBEARER, as an alternative
                          to oauth.
                        properties:
                          secretKeyRef:
                            description: secretKeyRef selects a key of a Secret.
                            properties:
                              key:
                                description: key is the key in its data.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the object''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                              name:
                                description: name is the object's name.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write the name of an object in this namespace:
                                    lower case letters, digits, ''-'' and ''.'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            required:
                            - key
                            - name
                            type: object
                        required:
                        - secretKeyRef
                        type: object
                      type:
                        description: type is the SASL mechanism.
                        enum:
                        - PLAIN
                        - SCRAM-SHA-256
                        - SCRAM-SHA-512
                        - OAUTHBEARER
                        type: string
                      username:
                        description: username is the SASL user name. PLAIN and SCRAM
                          require either username or usernameFrom. Not allowed with
                          OAUTHBEARER.
                        maxLength: 253
                        minLength: 1
                        type: string
                      usernameFrom:
                        description: usernameFrom selects the SASL user name, as an
                          alternative to username.
                        properties:
                          secretKeyRef:
                            description: secretKeyRef selects a key of a Secret.
                            properties:
                              key:
                                description: key is the key in its data.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the object''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                              name:
                                description: name is the object's name.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write the name of an object in this namespace:
                                    lower case letters, digits, ''-'' and ''.'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            required:
                            - key
                            - name
                            type: object
                        required:
                        - secretKeyRef
                        type: object
                    required:
                    - type
                    type: object
                    x-kubernetes-validations:
                    - message: write oauth with type OAUTHBEARER, or tokenFrom instead
                        of oauth, or identity; other types take none of them
                      rule: 'self.type == ''OAUTHBEARER'' ? [has(self.oauth), has(self.tokenFrom),
                        has(self.identity)].exists_one(isSet, isSet) : !has(self.oauth)
                        && !has(self.tokenFrom) && !has(self.identity)'
                    - message: extensions are only for type OAUTHBEARER
                      rule: self.type == 'OAUTHBEARER' || !has(self.extensions)
                    - message: write exactly one of username and usernameFrom
                      rule: self.type == 'OAUTHBEARER' || has(self.username) != has(self.usernameFrom)
                    - message: 'write passwordFrom: PLAIN and SCRAM need a password'
                      rule: self.type == 'OAUTHBEARER' || has(self.passwordFrom)
                    - message: 'OAUTHBEARER takes no username and no password: write
                        oauth alone, or tokenFrom, or identity'
                      rule: self.type != 'OAUTHBEARER' || !(has(self.username) ||
                        has(self.usernameFrom) || has(self.passwordFrom))
                  bootstrapServers:
                    description: bootstrapServers lists the initial brokers, as host:port.
                    items:
                      maxLength: 261
                      minLength: 1
                      type: string
                      x-kubernetes-validations:
                      - message: write host:port, such as kafka:9092, one per item,
                          without a scheme; IPv6 in brackets
                        rule: self.matches('^([a-zA-Z0-9]([a-zA-Z0-9._-]*[a-zA-Z0-9])?|[[][0-9a-fA-F:.]+[]]):([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$')
                    maxItems: 20
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                  clientID:
                    description: 'clientID is the client.id of all broker connections,
                      in printable ASCII. It is used by quotas and zone-aware brokers.
                      Default: "relayfleet", a space and the pod''s name.'
                    maxLength: 255
                    minLength: 1
                    pattern: ^[ -~]*$
                    type: string
                  compression:
                    default: None
                    description: 'compression is the codec for record batches. With
                      Azure Event Hubs, any value but Gzip sends them uncompressed.
                      Default: None.'
                    enum:
                    - LZ4
                    - Zstd
                    - None
                    - Gzip
                    type: string
                  partitioner:
                    description: 'partitioner is the hash that assigns keys to partitions:
                      Murmur2 as in Java''s producer, CRC32 as in librdkafka, or FNV1a
                      as in sarama. Changing it moves keys to other partitions. Default:
                      Murmur2.'
                    enum:
                    - Murmur2
                    - CRC32
                    - FNV1a
                    type: string
                  tls:
                    description: 'tls enables TLS to the brokers. Set it to {} for
                      VerifyFull with the image''s CA bundle. Default: no encryption.'
                    properties:
                      caFrom:
                        description: 'caFrom selects the trusted CA certificates,
                          in PEM format. Requires mode VerifyFull or VerifyCA. Default:
                          the image''s CA bundle.'
                        properties:
                          configMapKeyRef:
                            description: configMapKeyRef selects a key of a ConfigMap.
                              Set this or secretKeyRef.
                            properties:
                              key:
                                description: key is the key in its data.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the object''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                              name:
                                description: name is the object's name.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write the name of an object in this namespace:
                                    lower case letters, digits, ''-'' and ''.'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            required:
                            - key
                            - name
                            type: object
                          secretKeyRef:
                            description: secretKeyRef selects a key of a Secret. Set
                              this or configMapKeyRef.
                            properties:
                              key:
                                description: key is the key in its data.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the object''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                              name:
                                description: name is the object's name.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write the name of an object in this namespace:
                                    lower case letters, digits, ''-'' and ''.'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            required:
                            - key
                            - name
                            type: object
                        type: object
                        x-kubernetes-validations:
                        - message: write exactly one of secretKeyRef and configMapKeyRef
                          rule: has(self.secretKeyRef) != has(self.configMapKeyRef)
                      clientCertificateFrom:
                        description: clientCertificateFrom selects the client certificate
                          for mutual TLS. A Strimzi user Secret has the keys user.crt
                          and user.key.
                        properties:
                          secretRef:
                            description: secretRef selects the Secret with the certificate
                              and private key.
                            properties:
                              certificateKey:
                                description: 'certificateKey is the key that holds
                                  the PEM certificate. Default: tls.crt.'
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the Secret''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                              name:
                                description: name is the Secret's name.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write the name of a Secret in this namespace:
                                    lower case letters, digits, ''-'' and ''.'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              privateKeyKey:
                                description: 'privateKeyKey is the key that holds
                                  the PEM private key. Default: tls.key.'
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the Secret''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                            required:
                            - name
                            type: object
                        required:
                        - secretRef
                        type: object
                      mode:
                        description: 'mode is VerifyFull (verify certificate and host
                          name), VerifyCA (skip the host name if caFrom has your own
                          CA) or Require (encrypt without verification). Default:
                          VerifyFull.'
                        enum:
                        - VerifyFull
                        - VerifyCA
                        - Require
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: 'caFrom is not used with mode Require: write mode VerifyFull
                        or VerifyCA, or leave caFrom out'
                      rule: '!has(self.caFrom) || !has(self.mode) || self.mode in
                        [''VerifyFull'', ''VerifyCA'']'
                required:
                - bootstrapServers
                type: object
                x-kubernetes-validations:
                - message: 'PLAIN and OAUTHBEARER would send credentials in clear
                    text: write tls too ({} is enough where the image trusts the brokers)'
                  rule: '!has(self.authentication) || has(self.tls) || self.authentication.type
                    in [''SCRAM-SHA-256'', ''SCRAM-SHA-512'']'
                - message: identity.azure is only for the database
                  rule: '!self.?authentication.?identity.?azure.hasValue()'
                - message: 'other servers accept a token of Google too, so the broker
                    must be verified: write tls.mode VerifyFull'
                  rule: '!self.?authentication.?identity.?google.hasValue() || self.?tls.?mode.orValue(''VerifyFull'')
                    == ''VerifyFull'''
              leaseDurationSeconds:
                description: 'leaseDurationSeconds is how long a frozen or disconnected
                  relay keeps its shards. A relay that crashes frees them at once.
                  With claims in rows, it is how long a claim is valid before another
                  relay can publish the rows. Default: 30.'
                format: int32
                maximum: 3600
                minimum: 5
                type: integer
              logLevel:
                description: 'logLevel sets how much the relays log. Debug logs every
                  batch, without keys or payloads, and is very verbose under load.
                  Changing it replaces the relays. Default: Info.'
                enum:
                - Info
                - Debug
                type: string
              mapping:
                default:
                  preset: Queue
                description: 'mapping describes the table''s columns and status values.
                  Default: the Queue preset.'
                properties:
                  columns:
                    description: 'columns overrides the preset''s column names. Names
                      are case-sensitive, and an empty one means that the table has
                      no such column. Relays write to status, generation, claimToken,
                      attempts, leaseUntil, nextAttemptAt, sentAt, failedAt and lastError,
                      so these must differ from each other and from id, eventID, sequence,
                      partitionKey, key, payload and createdAt. Claims by shard need
                      attempts, nextAttemptAt, createdAt, sentAt, failedAt and lastError,
                      which default to their names in the Queue preset. A timestamp
                      without a time zone is read as UTC. Default: from the preset.'
                    properties:
                      attempts:
                        description: 'attempts counts rejections, or claims if the
                          table uses claims in rows: smallint, integer or bigint.
                          Without this column, attempts are unlimited.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      claimToken:
                        description: 'claimToken is a random value per claim: uuid
                          or text. Only for claims in rows. Without this column, only
                          the server''s start time fences a claim whose commit was
                          lost, and an event that crashes relays never becomes FAILED.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      contentType:
                        description: 'contentType is the payload''s media type: text.
                          Without this column, it is derived from the payload''s column
                          type.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      createdAt:
                        description: 'createdAt is when the row was inserted: a timestamp.
                          Without this column, event ages are unknown and retry.maxAgeSeconds
                          does not apply.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      eventID:
                        description: 'eventID identifies the event: uuid, text, bigint
                          or integer.'
                        maxLength: 63
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      failedAt:
                        description: 'failedAt is when the event became FAILED: a
                          timestamp. Without this column, the time is stored in nextAttemptAt.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      generation:
                        description: 'generation counts the row''s claims: bigint.
                          Only for claims in rows, which need at least one of generation
                          and claimToken.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      headers:
                        description: 'headers contains record headers as a JSON object:
                          jsonb, json or text.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      id:
                        description: 'id is the primary key: bigint, integer, uuid
                          or text.'
                        maxLength: 63
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      key:
                        description: 'key is the record key: text, uuid, bigint, integer
                          or bytea.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      lastError:
                        description: 'lastError is the most recent publish error:
                          text.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      leaseUntil:
                        description: 'leaseUntil is when the claim expires: a timestamp.
                          Required with claims in rows, and not used otherwise.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      nextAttemptAt:
                        description: 'nextAttemptAt is when a waiting row is due:
                          a timestamp. With claims by shard, only relays set it.'
                        maxLength: 63
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      partitionKey:
                        description: 'partitionKey is the column that the table is
                          partitioned by, which is therefore part of its unique keys:
                          any sortable type except an enum.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      payload:
                        description: 'payload is the record value: bytea, text, json
                          or jsonb. NULL publishes a tombstone.'
                        maxLength: 63
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      priority:
                        description: 'priority is the event''s priority, highest first:
                          smallint, integer or bigint.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      sentAt:
                        description: 'sentAt marks a published row: a timestamp, or
                          a boolean that becomes true. Without this column, the time
                          is stored in nextAttemptAt.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      sequence:
                        description: sequence defines the order in ordering mode Key
                          and with claims by shard. It must be a NOT NULL bigint or
                          integer that increases with every insert, from an ascending
                          sequence with CACHE 1 that all partitions share. Without
                          this column, a numeric id is used.
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      status:
                        description: 'status is the row''s state: text, an integer,
                          a boolean or an enum. An empty name selects claims by shard
                          with any preset, and is the only value that Queue allows.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      topic:
                        description: 'topic is the row''s topic: text.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                    type: object
                  filter:
                    description: 'filter selects the rows to publish. Relays neither
                      read nor change the others. To remove it, suspend the fleet.
                      Default: all rows.'
                    properties:
                      column:
                        description: 'column is the column to compare: text, uuid,
                          an integer, a boolean or an enum. It cannot be one that
                          relays write.'
                        maxLength: 63
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      values:
                        description: values are the values to match, written as text.
                          They are part of the relays' indexes, so before you add
                          one, run the statements that relayfleet schema check prints
                          for the new list.
                        items:
                          maxLength: 512
                          pattern: ^[^\x00]*$
                          type: string
                        maxItems: 50
                        minItems: 1
                        type: array
                        x-kubernetes-list-type: atomic
                    required:
                    - column
                    - values
                    type: object
                  headers:
                    description: headers lists extra record headers, each from a column
                      or a constant.
                    items:
                      description: HeaderColumn publishes a column or a constant as
                        a record header.
                      properties:
                        column:
                          description: 'column contains the header value: text, uuid
                            or a number. NULL omits the header.'
                          maxLength: 63
                          minLength: 1
                          type: string
                          x-kubernetes-validations:
                          - message: 'write at most 63 bytes: PostgreSQL truncates
                              longer names, and non-ASCII characters take several
                              bytes'
                            rule: size(bytes(self)) <= 63
                          - message: 'write a name without NUL: PostgreSQL does not
                              allow it'
                            rule: '!self.contains(''\u0000'')'
                        name:
                          description: name is the header name.
                          maxLength: 249
                          minLength: 1
                          type: string
                        value:
                          description: value is a constant header value.
                          maxLength: 1024
                          minLength: 1
                          type: string
                      required:
                      - name
                      type: object
                      x-kubernetes-validations:
                      - message: write exactly one of column and value
                        rule: has(self.column) != has(self.value)
                    maxItems: 20
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  preset:
                    default: Queue
                    description: 'preset is the table layout that the other mapping
                      fields override. Queue has no status column and uses claims
                      by shard, where each key belongs to one relay. The other presets
                      use claims in rows unless columns.status is empty. Default:
                      Queue.'
                    enum:
                    - Relayfleet
                    - Lab
                    - StatusCodes
                    - Token
                    - Debezium
                    - Queue
                    type: string
                  statuses:
                    description: 'statuses overrides the preset''s status values,
                      written as text. The four values must differ. Only for claims
                      in rows. Default: from the preset.'
                    properties:
                      failed:
                        description: failed marks a row that is no longer retried.
                          If empty, permanent errors are retried at the maximum backoff.
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      inProgress:
                        description: inProgress marks a claimed row. If empty, claimToken
                          alone marks a claim.
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      ready:
                        description: ready marks a row that is waiting to be claimed.
                        maxLength: 63
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      sent:
                        description: sent marks a published row.
                        maxLength: 63
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                    type: object
                type: object
              maxBytesInFlight:
                description: 'maxBytesInFlight limits the bytes of payloads, keys
                  and headers that a relay holds. Each of its four batches gets a
                  quarter, or a single larger row. A relay needs about three times
                  this much memory plus 64 MiB, and more with schemaRegistry, so the
                  default memory limit supports up to 134217728. Default: 33554432.'
                format: int64
                maximum: 1073741824
                minimum: 1048576
                type: integer
              maxClaimSeconds:
                description: 'maxClaimSeconds limits how long a claim is renewed during
                  slow sends. After that, the sends are canceled and the claim expires.
                  Must be at least leaseDurationSeconds. Default: four times leaseDurationSeconds.'
                format: int32
                maximum: 7200
                minimum: 5
                type: integer
              maxEventsPerSecond:
                description: 'maxEventsPerSecond is the rate limit of the whole fleet,
                  whatever its size. Excess events wait in the table, and do not cause
                  a scale-up. Cannot be combined with database.pooling Transaction.
                  Default: no limit.'
                format: int32
                maximum: 10000000
                minimum: 1
                type: integer
              networkPolicy:
                description: networkPolicy configures a NetworkPolicy that restricts
                  connections to the relays.
                properties:
                  metricsNamespace:
                    description: 'metricsNamespace is the namespace whose pods may
                      read metrics. Requires mode Create. Default: monitoring.'
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'write the name of a namespace: lower case letters,
                        digits and ''-'''
                      rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                  mode:
                    description: 'mode is None or Create. With Create, only the operator
                      can read reports, and only pods in metricsNamespace can read
                      metrics. Egress is not restricted. Default: None.'
                    enum:
                    - None
                    - Create
                    type: string
                type: object
                x-kubernetes-validations:
                - message: 'metricsNamespace is only for mode Create: write mode Create,
                    or leave it out'
                  rule: (has(self.mode) && self.mode == 'Create') || !has(self.metricsNamespace)
              ordering:
                description: 'ordering configures the order in which events are published.
                  Default: by key; your choice with claims in rows.'
                properties:
                  mode:
                    description: 'mode is None (any order), Key (an event is never
                      published before an earlier one with the same key) or Table
                      (or in the same partition). Key requires a key column, and Table
                      requires claims by shard. With claims in rows you must choose:
                      Key lets a scheduled, retried or FAILED event hold up its key,
                      and None lets a key''s events overtake each other. Default:
                      Key with claims by shard; None without a key column or with
                      priority.'
                    enum:
                    - None
                    - Key
                    - Table
                    type: string
                  onFailed:
                    description: 'onFailed decides what a FAILED event does to the
                      events that are ordered after it. Halt blocks them, and Skip
                      publishes them once the failure is recorded. In a table without
                      a FAILED status, the event is retried and always blocks them.
                      Requires mode Key or Table. Default: Halt.'
                    enum:
                    - Halt
                    - Skip
                    type: string
                type: object
              pod:
                description: pod overrides parts of the relays' pods.
                properties:
                  annotations:
                    additionalProperties:
                      description: AnnotationValue is the value of an annotation.
                      maxLength: 4096
                      type: string
                    description: annotations are added to the pods. The prefix relayfleet.io/
                      is reserved, and AppArmor and seccomp annotations are not allowed.
                    maxProperties: 20
                    type: object
                    x-kubernetes-validations:
                    - message: 'write annotations as name or prefix/name: letters,
                        digits, ''-'', ''_'' and ''.'''
                      rule: self.all(k, k.matches('^([a-z0-9]([-a-z0-9.]{0,250}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                    - message: 'annotations of relayfleet.io/ are reserved for the
                        operator: choose other names'
                      rule: self.all(k, !k.contains('relayfleet.io/'))
                    - message: 'relays run with the container runtime''s own AppArmor
                        and seccomp profiles: leave these annotations out'
                      rule: self.all(k, !k.contains('apparmor.security.') && !k.contains('seccomp.security.'))
                  env:
                    description: env adds environment variables to the relay container.
                      Only variables that cannot redirect its connections are allowed.
                    items:
                      description: EnvironmentVariable is a variable of the relay
                        container.
                      properties:
                        name:
                          description: name is the variable's name.
                          enum:
                          - GOGC
                          - GOMAXPROCS
                          - GOMEMLIMIT
                          - GOTRACEBACK
                          - TZ
                          type: string
                        value:
                          description: value is the variable's value.
                          maxLength: 100
                          minLength: 1
                          type: string
                      required:
                      - name
                      - value
                      type: object
                    maxItems: 10
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  imagePullSecrets:
                    description: imagePullSecrets are used to pull the image, in addition
                      to the installation's pull secrets.
                    items:
                      description: ObjectReference names an object of the same namespace.
                      properties:
                        name:
                          description: name is the object's name.
                          maxLength: 253
                          minLength: 1
                          type: string
                          x-kubernetes-validations:
                          - message: 'write the name of an object in this namespace:
                              lower case letters, digits, ''-'' and ''.'''
                            rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                      required:
                      - name
                      type: object
                    maxItems: 5
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  labels:
                    additionalProperties:
                      description: LabelValue is the value of a label.
                      maxLength: 63
                      type: string
                      x-kubernetes-validations:
                      - message: 'write the value of a label: letters, digits, ''-'',
                          ''_'' and ''.'''
                        rule: self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                    description: labels are added to the pods. The prefixes app.kubernetes.io/
                      and relayfleet.io/ are reserved, as is pod-template-hash.
                    maxProperties: 20
                    type: object
                    x-kubernetes-validations:
                    - message: 'write labels as name or prefix/name: letters, digits,
                        ''-'', ''_'' and ''.'''
                      rule: self.all(k, k.matches('^([a-z0-9]([-a-z0-9.]{0,250}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                    - message: 'labels of app.kubernetes.io/, relayfleet.io/ and pod-template-hash
                        are reserved for selecting relays: choose other names'
                      rule: self.all(k, !k.startsWith('app.kubernetes.io/') && !k.contains('relayfleet.io/')
                        && k != 'pod-template-hash')
                  resources:
                    description: resources are the relay container's requests and
                      limits, in quantities such as 500m, 0.5, 2 or 1Gi.
                    properties:
                      limits:
                        additionalProperties:
                          maxItems: 0
                          maxProperties: 0
                          minimum: 0
                          not:
                            enum:
                            - true
                            - false
                            - {}
                            - []
                          pattern: ^(write a quantity as 500m, 2 or 1Gi){0}\+?([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE]\+?[0-9]{1,2})?$
                          x-kubernetes-preserve-unknown-fields: true
                        description: 'limits are the container''s resource limits.
                          Default: 512Mi memory, unless requests sets memory.'
                        maxProperties: 5
                        type: object
                      requests:
                        additionalProperties:
                          maxItems: 0
                          maxProperties: 0
                          minimum: 0
                          not:
                            enum:
                            - true
                            - false
                            - {}
                            - []
                          pattern: ^(write a quantity as 500m, 2 or 1Gi){0}\+?([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE]\+?[0-9]{1,2})?$
                          x-kubernetes-preserve-unknown-fields: true
                        description: 'requests are the container''s resource requests.
                          Default: 100m CPU and 128Mi memory, except for a resource
                          that is set in limits.'
                        maxProperties: 5
                        type: object
                    type: object
                  scheduling:
                    description: 'scheduling restricts the nodes that run the pods.
                      Pods are spread over zones and nodes where possible. Default:
                      any Linux node.'
                    properties:
                      nodeSelector:
                        additionalProperties:
                          description: LabelValue is the value of a label.
                          maxLength: 63
                          type: string
                          x-kubernetes-validations:
                          - message: 'write the value of a label: letters, digits,
                              ''-'', ''_'' and ''.'''
                            rule: self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                        description: 'nodeSelector lists required node labels, in
                          addition to kubernetes.io/os: linux.'
                        maxProperties: 20
                        type: object
                      priorityClassName:
                        description: 'priorityClassName is the pods'' PriorityClass.
                          Default: the cluster''s default class.'
                        maxLength: 253
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write the name of a PriorityClass: lower case
                            letters, digits, ''-'' and ''.'''
                          rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                      tolerations:
                        description: tolerations are the pods' tolerations.
                        items:
                          description: Toleration has the same meaning as in a pod
                            spec.
                          properties:
                            effect:
                              description: 'effect is the taint''s effect. Default:
                                all effects.'
                              enum:
                              - NoSchedule
                              - PreferNoSchedule
                              - NoExecute
                              type: string
                            key:
                              description: key is the taint's key. Omit it with operator
                                Exists to match all keys.
                              maxLength: 316
                              minLength: 1
                              type: string
                              x-kubernetes-validations:
                              - message: 'write a key as name or prefix/name: letters,
                                  digits, ''-'', ''_'' and ''.'''
                                rule: self.matches('^([a-z0-9]([-a-z0-9.]{0,250}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')
                            operator:
                              description: 'operator is Equal (match the value) or
                                Exists (match any value). Default: Equal.'
                              enum:
                              - Equal
                              - Exists
                              type: string
                            tolerationSeconds:
                              description: 'tolerationSeconds is how long a pod stays
                                on a tainted node. Requires effect NoExecute. Default:
                                forever.'
                              format: int64
                              maximum: 86400
                              minimum: 0
                              type: integer
                            value:
                              description: value is the taint's value. Requires operator
                                Equal.
                              maxLength: 63
                              type: string
                              x-kubernetes-validations:
                              - message: 'write the value of a label: letters, digits,
                                  ''-'', ''_'' and ''.'''
                                rule: self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                          type: object
                          x-kubernetes-validations:
                          - message: write a key, or operator Exists to tolerate every
                              taint
                            rule: has(self.key) || (has(self.operator) && self.operator
                              == 'Exists')
                          - message: 'operator Exists takes no value: leave value
                              out, or write Equal'
                            rule: '!has(self.value) || !has(self.operator) || self.operator
                              == ''Equal'''
                          - message: tolerationSeconds is only for effect NoExecute
                            rule: '!has(self.tolerationSeconds) || (has(self.effect)
                              && self.effect == ''NoExecute'')'
                        maxItems: 20
                        type: array
                        x-kubernetes-list-type: atomic
                    type: object
                type: object
              podMonitor:
                description: podMonitor configures a PodMonitor for the relays' metrics.
                properties:
                  intervalSeconds:
                    description: 'intervalSeconds is the scrape interval. Requires
                      mode Create. Default: Prometheus'' global interval.'
                    format: int32
                    maximum: 3600
                    minimum: 5
                    type: integer
                  labels:
                    additionalProperties:
                      description: LabelValue is the value of a label.
                      maxLength: 63
                      type: string
                      x-kubernetes-validations:
                      - message: 'write the value of a label: letters, digits, ''-'',
                          ''_'' and ''.'''
                        rule: self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                    description: labels are added to the PodMonitor, for example to
                      match a podMonitorSelector. Requires mode Create.
                    maxProperties: 20
                    type: object
                    x-kubernetes-validations:
                    - message: 'write labels as name or prefix/name: letters, digits,
                        ''-'', ''_'' and ''.'''
                      rule: self.all(k, k.matches('^([a-z0-9]([-a-z0-9.]{0,250}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                    - message: 'labels of app.kubernetes.io/ and relayfleet.io/ are
                        reserved for the operator: choose other names'
                      rule: self.all(k, !k.startsWith('app.kubernetes.io/') && !k.contains('relayfleet.io/'))
                  mode:
                    description: 'mode is None or Create. Create requires the Prometheus
                      operator''s CRDs. Default: None.'
                    enum:
                    - None
                    - Create
                    type: string
                type: object
                x-kubernetes-validations:
                - message: 'intervalSeconds and labels are only for mode Create: write
                    mode Create, or leave them out'
                  rule: (has(self.mode) && self.mode == 'Create') || (!has(self.intervalSeconds)
                    && !has(self.labels))
              priority:
                description: 'priority publishes events with a higher priority first.
                  It cannot be combined with ordering mode Key or claims by shard.
                  Default: rows are claimed by due time.'
                properties:
                  enabled:
                    description: 'enabled turns priorities on, for claims in rows
                      only. Requires mapping.columns.priority, which the Lab, Token
                      and Debezium presets do not map. Default: false.'
                    type: boolean
                  oldestPercent:
                    description: 'oldestPercent is the share of each claim reserved
                      for the rows that have been due longest, regardless of priority.
                      Requires enabled. Default: 10.'
                    format: int32
                    maximum: 50
                    minimum: 1
                    type: integer
                type: object
                x-kubernetes-validations:
                - message: 'oldestPercent is only for enabled: true'
                  rule: '!has(self.oldestPercent) || (has(self.enabled) && self.enabled)'
              provision:
                description: 'provision runs a Job that creates the table and the
                  topic, and never drops anything. It runs before the relays start,
                  before a change that needs new objects, and when relays find the
                  table or topic missing. The Provisioned condition reports the result.
                  Default: nothing is created.'
                properties:
                  table:
                    description: 'table runs "relayfleet schema apply" for this spec,
                      which creates the preset''s table or adds missing columns, indexes,
                      the trigger, the journal and grants for the relays'' role. Set
                      it to {} for the defaults. Default: the table is left alone.'
                    properties:
                      existingRows:
                        description: 'existingRows decides what happens to existing
                          rows when relays first claim a table by shard. Publish sends
                          them, and Skip marks them as published. Default: if the
                          rows may have been published already, the table is left
                          alone and the fleet waits.'
                        enum:
                        - Publish
                        - Skip
                        type: string
                      ownerURIFrom:
                        description: 'ownerURIFrom selects the connection URI of the
                          table''s owner, which is used with database.tls.mode and
                          caFrom. Only the Job mounts it, so relays never see it.
                          Default: the relays'' login, which then owns the table.'
                        properties:
                          secretKeyRef:
                            description: secretKeyRef selects a key of a Secret.
                            properties:
                              key:
                                description: key is the key in its data.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the object''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                              name:
                                description: name is the object's name.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write the name of an object in this namespace:
                                    lower case letters, digits, ''-'' and ''.'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            required:
                            - key
                            - name
                            type: object
                        required:
                        - secretKeyRef
                        type: object
                      payload:
                        description: 'payload is the type of the payload column in
                          a new table: JSON (keeps a document byte for byte), JSONB,
                          Text or Bytea. Default: JSON.'
                        enum:
                        - JSON
                        - JSONB
                        - Text
                        - Bytea
                        type: string
                    type: object
                  topic:
                    description: 'topic creates spec.topic with the fleet''s own login,
                      which needs the Create permission. An existing topic is never
                      changed. Set it to {} for the defaults. Default: no topic is
                      created.'
                    properties:
                      partitions:
                        description: 'partitions is the partition count of a new topic.
                          Default: the broker''s.'
                        format: int32
                        maximum: 10000
                        minimum: 1
                        type: integer
                      replicationFactor:
                        description: 'replicationFactor is the number of replicas
                          of a new topic. With three or more, the topic gets a min.insync.replicas
                          of at least 2. A higher default of the brokers wins over
                          our default if the login has DescribeConfigs. Set it to
                          1 to accept an existing topic with a single replica. Default:
                          3, or one on each broker if there are fewer.'
                        format: int32
                        maximum: 100
                        minimum: 1
                        type: integer
                    type: object
                type: object
              replicas:
                description: 'replicas is the number of relays in scaling mode Manual,
                  where it must be at least 1. Both kubectl scale and a HorizontalPodAutoscaler
                  write this field. In mode Auto it is ignored, and the status says
                  so. With claims by shard, at most 32 relays run. Default: the current
                  size.'
                format: int32
                maximum: 100
                minimum: 0
                type: integer
              retention:
                description: 'retention configures the deletion of published rows.
                  Default: deleted at once; kept with claims in rows.'
                properties:
                  policy:
                    description: 'policy is Keep or Delete. Delete removes published
                      rows after sentSeconds, and needs the DELETE privilege and an
                      index. FAILED rows are never deleted. With claims by shard,
                      kept rows are marked in the sentAt column. You must set it before
                      the relays'' columns can be added to a table that has rows.
                      A table that keeps its rows refuses a spec without it. Default:
                      Delete; Keep with claims in rows.'
                    enum:
                    - Keep
                    - Delete
                    type: string
                  sentSeconds:
                    description: 'sentSeconds is how long a row is kept after it is
                      published. Requires policy Delete. Default: deleted at once;
                      604800 with claims in rows.'
                    format: int32
                    maximum: 31536000
                    minimum: 60
                    type: integer
                  statuses:
                    description: 'statuses lists the status values whose rows may
                      be deleted, which cannot include ready, inProgress or failed.
                      Requires policy Delete and claims in rows. With the StatusCodes
                      preset, Delete needs this list, because SENT rows have not been
                      consumed yet. Default: the SENT status.'
                    items:
                      maxLength: 63
                      minLength: 1
                      type: string
                      x-kubernetes-validations:
                      - message: write at most 63 bytes, without NUL
                        rule: size(bytes(self)) <= 63 && !self.contains('\u0000')
                    maxItems: 5
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                type: object
              retry:
                description: retry configures retries of events that the broker rejects.
                  An outage of the broker or the database does not use up attempts.
                properties:
                  backoffSeconds:
                    description: 'backoffSeconds is the delay after the first rejection.
                      It doubles with each attempt. Default: 5.'
                    format: int32
                    maximum: 86400
                    minimum: 1
                    type: integer
                  maxAgeSeconds:
                    description: 'maxAgeSeconds is how old an event must be to become
                      FAILED, in addition to reaching maxAttempts. With 0, only attempts
                      count. Default: 86400.'
                    format: int32
                    maximum: 31536000
                    minimum: 0
                    type: integer
                  maxAttempts:
                    description: 'maxAttempts is the number of attempts after which
                      an event can become FAILED. See also maxAgeSeconds. Default:
                      10.'
                    format: int32
                    maximum: 1000
                    minimum: 1
                    type: integer
                  maxBackoffSeconds:
                    description: 'maxBackoffSeconds caps the delay. Must be at least
                      backoffSeconds. Default: 300, or backoffSeconds if that is larger.'
                    format: int32
                    maximum: 86400
                    minimum: 1
                    type: integer
                type: object
                x-kubernetes-validations:
                - message: maxBackoffSeconds must not be less than backoffSeconds
                    (5 when unset)
                  rule: '!has(self.maxBackoffSeconds) || self.maxBackoffSeconds >=
                    (has(self.backoffSeconds) ? self.backoffSeconds : 5)'
              scaling:
                description: scaling configures how the number of relays follows the
                  backlog. Changes to mode, minReplicas and maxReplicas apply immediately,
                  and the others when the relays next report.
                properties:
                  catchUpSeconds:
                    description: 'catchUpSeconds is the time within which the fleet
                      should clear a backlog. A shorter time needs more relays. Default:
                      300.'
                    format: int32
                    maximum: 86400
                    minimum: 10
                    type: integer
                  cooldownSeconds:
                    description: 'cooldownSeconds is the minimum time between two
                      size changes in either direction. Default: 60.'
                    format: int32
                    maximum: 3600
                    minimum: 0
                    type: integer
                  maxDatabaseConnections:
                    description: 'maxDatabaseConnections caps the number of relays
                      by their database connections. Each relay counts as eight, and
                      opens one more with wakeUp.mode Notify. Default: no limit.'
                    format: int32
                    maximum: 10000
                    minimum: 10
                    type: integer
                  maxReplicas:
                    description: 'maxReplicas is the maximum number of relays in mode
                      Auto. Must be at least minReplicas. With claims by shard, at
                      most 32 relays run. Default: 10.'
                    format: int32
                    maximum: 100
                    minimum: 1
                    type: integer
                  minReplicas:
                    description: 'minReplicas is the minimum number of relays in mode
                      Auto. With claims by shard, at most 32 relays run. Default:
                      1.'
                    format: int32
                    maximum: 100
                    minimum: 1
                    type: integer
                  mode:
                    description: 'mode is Auto (the operator sets the size) or Manual
                      (spec.replicas sets the size and the operator only recommends
                      one). Default: Auto.'
                    enum:
                    - Auto
                    - Manual
                    type: string
                  onIneffectiveScaleUp:
                    description: 'onIneffectiveScaleUp is the action when added relays
                      do not raise throughput. Revert removes them and Hold keeps
                      them, and both block scale-ups for 30 minutes. Ignore continues
                      to scale up. Default: Revert.'
                    enum:
                    - Revert
                    - Hold
                    - Ignore
                    type: string
                  scaleDownWindowSeconds:
                    description: 'scaleDownWindowSeconds is how long fewer relays
                      must be sufficient before a scale-down. Default: 300.'
                    format: int32
                    maximum: 3600
                    minimum: 10
                    type: integer
                  scaleUpWindowSeconds:
                    description: 'scaleUpWindowSeconds is how long the backlog age
                      must exceed the target before a scale-up. Default: 30.'
                    format: int32
                    maximum: 3600
                    minimum: 0
                    type: integer
                  targetBacklogAgeSeconds:
                    description: 'targetBacklogAgeSeconds is the backlog age above
                      which the fleet scales up. The backlog age is how long the oldest
                      event that can be published has been due. Default: 30.'
                    format: int32
                    maximum: 86400
                    minimum: 1
                    type: integer
                  utilizationPercent:
                    description: 'utilizationPercent is the target load of a relay,
                      relative to its measured throughput. Default: 80.'
                    format: int32
                    maximum: 100
                    minimum: 10
                    type: integer
                type: object
                x-kubernetes-validations:
                - message: 'maxReplicas (10 when unset) must not be less than minReplicas
                    (1 when unset): write both'
                  rule: '(has(self.minReplicas) ? self.minReplicas : 1) <= (has(self.maxReplicas)
                    ? self.maxReplicas : 10)'
              schemaRegistry:
                description: 'schemaRegistry enables Confluent''s wire format for
                  values. Depending on the registered schema, relays encode JSON as
                  Avro, validate it against a JSON Schema, or frame Protobuf. They
                  never register a schema. Default: payloads are sent unchanged.'
                properties:
                  authentication:
                    description: 'authentication configures basic or bearer authentication.
                      Requires https, except on loopback. Default: none.'
                    properties:
                      passwordFrom:
                        description: passwordFrom selects the password for basic authentication.
                        properties:
                          secretKeyRef:
                            description: secretKeyRef selects a key of a Secret.
                            properties:
                              key:
                                description: key is the key in its data.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the object''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                              name:
                                description: name is the object's name.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write the name of an object in this namespace:
                                    lower case letters, digits, ''-'' and ''.'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            required:
                            - key
                            - name
                            type: object
                        required:
                        - secretKeyRef
                        type: object
                      tokenFrom:
                        description: tokenFrom selects a bearer token, instead of
                          basic authentication.
                        properties:
                          secretKeyRef:
                            description: secretKeyRef selects a key of a Secret.
                            properties:
                              key:
                                description: key is the key in its data.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the object''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                              name:
                                description: name is the object's name.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write the name of an object in this namespace:
                                    lower case letters, digits, ''-'' and ''.'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            required:
                            - key
                            - name
                            type: object
                        required:
                        - secretKeyRef
                        type: object
                      username:
                        description: username is the user name for basic authentication,
                          such as an API key.
                        maxLength: 253
                        minLength: 1
                        type: string
                      usernameFrom:
                        description: usernameFrom selects the user name, as an alternative
                          to username.
                        properties:
                          secretKeyRef:
                            description: secretKeyRef selects a key of a Secret.
                            properties:
                              key:
                                description: key is the key in its data.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the object''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                              name:
                                description: name is the object's name.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write the name of an object in this namespace:
                                    lower case letters, digits, ''-'' and ''.'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            required:
                            - key
                            - name
                            type: object
                        required:
                        - secretKeyRef
                        type: object
                    type: object
                    x-kubernetes-validations:
                    - message: write either tokenFrom, or passwordFrom with one of
                        username and usernameFrom
                      rule: 'has(self.tokenFrom) ? !(has(self.username) || has(self.usernameFrom)
                        || has(self.passwordFrom)) : has(self.passwordFrom) && has(self.username)
                        != has(self.usernameFrom)'
                  avroInput:
                    description: 'avroInput is what the application writes for an
                      Avro subject: JSON, which relays encode, or Binary, which they
                      check and frame. Binary requires versions, because encoded Avro
                      does not identify its schema. Default: JSON.'
                    enum:
                    - JSON
                    - Binary
                    type: string
                  headers:
                    description: headers are sent with each request, such as a tenant
                      id or an API key.
                    items:
                      description: HTTPHeader is sent with each request to an HTTP
                        service.
                      properties:
                        name:
                          description: name is the header name. Accept, Connection,
                            Content-*, Host and Transfer-Encoding are reserved.
                          maxLength: 100
                          minLength: 1
                          type: string
                          x-kubernetes-validations:
                          - message: write a name of letters, digits, '-', '_' and
                              '.', and none of Accept, Connection, Content-*, Host
                              and Transfer-Encoding
                            rule: self.matches('^[-A-Za-z0-9_.]+$') && !self.matches('^(?i:accept|connection|content-.*|host|transfer-encoding)$')
                        value:
                          description: value is the header value, in printable ASCII.
                            Use valueFrom for secrets.
                          maxLength: 1000
                          minLength: 1
                          pattern: ^[ -~]+$
                          type: string
                        valueFrom:
                          description: valueFrom selects the value, as an alternative
                            to value. Requires https, except on loopback.
                          properties:
                            secretKeyRef:
                              description: secretKeyRef selects a key of a Secret.
                              properties:
                                key:
                                  description: key is the key in its data.
                                  maxLength: 253
                                  minLength: 1
                                  type: string
                                  x-kubernetes-validations:
                                  - message: 'write a key of the object''s data: letters,
                                      digits, ''-'', ''_'' and ''.'', not starting
                                      with two dots'
                                    rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                      && self != '.'
                                name:
                                  description: name is the object's name.
                                  maxLength: 253
                                  minLength: 1
                                  type: string
                                  x-kubernetes-validations:
                                  - message: 'write the name of an object in this
                                      namespace: lower case letters, digits, ''-''
                                      and ''.'''
                                    rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              required:
                              - key
                              - name
                              type: object
                          required:
                          - secretKeyRef
                          type: object
                      required:
                      - name
                      type: object
                      x-kubernetes-validations:
                      - message: write exactly one of value and valueFrom
                        rule: has(self.value) != has(self.valueFrom)
                    maxItems: 10
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                    x-kubernetes-validations:
                    - message: 'write each header once: upper and lower case make
                        the same name'
                      rule: self.all(h, self.exists_one(other, other.name.lowerAscii()
                        == h.name.lowerAscii()))
                  recordNameFrom:
                    description: recordNameFrom provides the record's name. It also
                      selects the branch of a top-level Avro union, and the message
                      of a Protobuf file. Required with the strategies Record and
                      TopicRecord.
                    properties:
                      column:
                        description: 'column is the column to read it from: text,
                          uuid, a number or an enum.'
                        maxLength: 63
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL truncates longer
                            names, and non-ASCII characters take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL does not
                            allow it'
                          rule: '!self.contains(''\u0000'')'
                      header:
                        description: header is the event header to read it from.
                        maxLength: 249
                        minLength: 1
                        type: string
                      value:
                        description: value is a constant for all events.
                        maxLength: 249
                        minLength: 1
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: write exactly one of column, header and value
                      rule: '[has(self.column), has(self.header), has(self.value)].exists_one(isSet,
                        isSet)'
                  subjectStrategy:
                    description: 'subjectStrategy chooses an event''s subject: TOPIC-value
                      with Topic, the record name with Record, and TOPIC-NAME with
                      TopicRecord. Default: Topic.'
                    enum:
                    - Topic
                    - Record
                    - TopicRecord
                    type: string
                  tls:
                    description: 'tls configures TLS for an https URL. Default: the
                      image''s CA bundle, and no client certificate.'
                    properties:
                      caFrom:
                        description: 'caFrom selects the trusted CA certificates,
                          in PEM format. Default: the image''s CA bundle.'
                        properties:
                          configMapKeyRef:
                            description: configMapKeyRef selects a key of a ConfigMap.
                              Set this or secretKeyRef.
                            properties:
                              key:
                                description: key is the key in its data.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the object''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                              name:
                                description: name is the object's name.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write the name of an object in this namespace:
                                    lower case letters, digits, ''-'' and ''.'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            required:
                            - key
                            - name
                            type: object
                          secretKeyRef:
                            description: secretKeyRef selects a key of a Secret. Set
                              this or configMapKeyRef.
                            properties:
                              key:
                                description: key is the key in its data.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the object''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                              name:
                                description: name is the object's name.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write the name of an object in this namespace:
                                    lower case letters, digits, ''-'' and ''.'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            required:
                            - key
                            - name
                            type: object
                        type: object
                        x-kubernetes-validations:
                        - message: write exactly one of secretKeyRef and configMapKeyRef
                          rule: has(self.secretKeyRef) != has(self.configMapKeyRef)
                      clientCertificateFrom:
                        description: clientCertificateFrom selects the client certificate
                          for mutual TLS.
                        properties:
                          secretRef:
                            description: secretRef selects the Secret with the certificate
                              and private key.
                            properties:
                              certificateKey:
                                description: 'certificateKey is the key that holds
                                  the PEM certificate. Default: tls.crt.'
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the Secret''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                              name:
                                description: name is the Secret's name.
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write the name of a Secret in this namespace:
                                    lower case letters, digits, ''-'' and ''.'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              privateKeyKey:
                                description: 'privateKeyKey is the key that holds
                                  the PEM private key. Default: tls.key.'
                                maxLength: 253
                                minLength: 1
                                type: string
                                x-kubernetes-validations:
                                - message: 'write a key of the Secret''s data: letters,
                                    digits, ''-'', ''_'' and ''.'', not starting with
                                    two dots'
                                  rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                    && self != '.'
                            required:
                            - name
                            type: object
                        required:
                        - secretRef
                        type: object
                    type: object
                  url:
                    description: url is the registry's address. It may have a path,
                      such as Apicurio's /apis/ccompat/v7.
                    maxLength: 500
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: write one http or https address without user, query
                        and fragment, such as https://service.example.com:8443/path
                      rule: isURL(self) && self.matches('^https?://[^/@#?, ]+(/[^#?,
                        ]*)?$')
                  versions:
                    additionalProperties:
                      format: int32
                      type: integer
                    description: 'versions pins subjects to schema versions, which
                      start at 1. Default: the latest version of each subject.'
                    maxProperties: 50
                    type: object
                    x-kubernetes-validations:
                    - message: write versions of 1 or more; leave a subject out for
                        its latest version
                      rule: self.all(subject, self[subject] >= 1)
                required:
                - url
                type: object
                x-kubernetes-validations:
                - message: 'write recordNameFrom: the subject strategies Record and
                    TopicRecord need the record''s name'
                  rule: self.?subjectStrategy.orValue('Topic') == 'Topic' || has(self.recordNameFrom)
                - message: 'tls is not used with http: write an https url, or leave
                    tls out'
                  rule: '!has(self.tls) || self.url.startsWith(''https://'')'
                - message: 'authentication would send its secret in clear text: write
                    an https url'
                  rule: '!has(self.authentication) || self.url.matches(''^(https://|http://(localhost|127([.][0-9]{1,3}){3}|[[]::1[]])(:[0-9]+)?(/|$))'')'
                - message: 'a header with valueFrom would send its secret in clear
                    text: write an https url'
                  rule: '!has(self.headers) || self.headers.all(h, !has(h.valueFrom))
                    || self.url.matches(''^(https://|http://(localhost|127([.][0-9]{1,3}){3}|[[]::1[]])(:[0-9]+)?(/|$))'')'
                - message: write either authentication or the header Authorization
                  rule: '!has(self.headers) || !has(self.authentication) || self.headers.all(h,
                    h.name.lowerAscii() != ''authorization'')'
                - message: 'avroInput Binary needs versions: encoded Avro does not
                    say which version wrote it, so pin the version that the application
                    writes'
                  rule: self.?avroInput.orValue('JSON') != 'Binary' || has(self.versions)
                    && size(self.versions) > 0
              serviceAccount:
                description: 'serviceAccount binds the fleet''s service account, NAME-relay,
                  to a cloud role. Not allowed if the operator runs with --forbid-cloud-roles.
                  Default: no role.'
                properties:
                  aws:
                    description: aws annotates the account for IRSA. EKS Pod Identity
                      does not need it.
                    properties:
                      roleARN:
                        description: roleARN is the role's ARN, such as arn:aws:iam::111122223333:role/orders-relay.
                        maxLength: 2048
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: write the ARN of a role, such as arn:aws:iam::111122223333:role/orders-relay
                          rule: self.matches('^arn:aws[a-z-]*:iam::[0-9]{12}:role/[!-~]+$')
                    required:
                    - roleARN
                    type: object
                type: object
                x-kubernetes-validations:
                - message: 'write a provider: aws'
                  rule: has(self.aws)
              suspend:
                description: 'suspend stops all relays. They release their claims,
                  and nothing is published until you set it back to false. Default:
                  false.'
                type: boolean
              table:
                description: table is the outbox table, as "schema.table", or as "table"
                  in the schema public. Each part can have up to 63 lower-case letters,
                  digits and underscores. Set either table or tableRef. Drain the
                  old table before you change this, because unpublished rows are left
                  behind.
                maxLength: 127
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: write schema.table or table in lower case letters, digits
                    and '_', each at most 63 long; any other name goes into tableRef
                  rule: self.matches('^([a-z_][a-z0-9_]{0,62}[.])?[a-z_][a-z0-9_]{0,62}$')
              tableRef:
                description: tableRef names a table whose name has upper-case or special
                  characters. Set either table or tableRef.
                properties:
                  name:
                    description: name is the unquoted table name.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'write at most 63 bytes: PostgreSQL truncates longer
                        names, and non-ASCII characters take several bytes'
                      rule: size(bytes(self)) <= 63
                    - message: 'write a name without NUL: PostgreSQL does not allow
                        it'
                      rule: '!self.contains(''\u0000'')'
                  schema:
                    description: schema is the unquoted schema name.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'write at most 63 bytes: PostgreSQL truncates longer
                        names, and non-ASCII characters take several bytes'
                      rule: size(bytes(self)) <= 63
                    - message: 'write a name without NUL: PostgreSQL does not allow
                        it'
                      rule: '!self.contains(''\u0000'')'
                required:
                - name
                - schema
                type: object
              topic:
                description: topic is the topic for rows that do not specify their
                  own. It can contain letters, digits, dots, underscores and hyphens,
                  and is required unless topicFrom.template or the Debezium preset
                  gives every row a topic.
                maxLength: 249
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: 'write a Kafka topic name: letters, digits, ''.'', ''_''
                    and ''-'', and not just dots'
                  rule: self.matches('^[a-zA-Z0-9._-]+$') && self != '.' && self !=
                    '..'
              topicFrom:
                description: 'topicFrom derives the topic from each row. Default:
                  the mapping''s topic column.'
                properties:
                  column:
                    description: column is the column with the topic. Rows with NULL
                      go to spec.topic. Set this or template.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'write at most 63 bytes: PostgreSQL truncates longer
                        names, and non-ASCII characters take several bytes'
                      rule: size(bytes(self)) <= 63
                    - message: 'write a name without NUL: PostgreSQL does not allow
                        it'
                      rule: '!self.contains(''\u0000'')'
                  template:
                    description: template is a topic name in which each {column} is
                      replaced by the row's value. A template without placeholders
                      sends all rows to one topic. Set this or column.
                    maxLength: 249
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: write a valid topic, with every column in braces, such
                        as outbox.event.{aggregatetype}
                      rule: self.matches('^[a-zA-Z0-9._-]*([{][^{}]{1,63}[}][a-zA-Z0-9._-]*)*$')
                        && self != '.' && self != '..'
                    - message: write columns of at most 63 bytes, without NUL
                      rule: self.split('{').all(part, !part.contains('}') || (size(bytes(part.split('}')[0]))
                        <= 63 && !part.contains('\u0000')))
                type: object
                x-kubernetes-validations:
                - message: write exactly one of column and template
                  rule: has(self.column) != has(self.template)
              tracing:
                description: 'tracing reads trace contexts from a column, and exports
                  OpenTelemetry spans. Default: off.'
                properties:
                  collector:
                    description: 'collector receives a span for each event with a
                      sampled context, from its insert to the broker''s acknowledgement.
                      Default: no spans.'
                    properties:
                      authentication:
                        description: 'authentication configures basic or bearer authentication.
                          Requires https, except on loopback. Default: none.'
                        properties:
                          passwordFrom:
                            description: passwordFrom selects the password for basic
                              authentication.
                            properties:
                              secretKeyRef:
                                description: secretKeyRef selects a key of a Secret.
                                properties:
                                  key:
                                    description: key is the key in its data.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write a key of the object''s data:
                                        letters, digits, ''-'', ''_'' and ''.'', not
                                        starting with two dots'
                                      rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                        && self != '.'
                                  name:
                                    description: name is the object's name.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write the name of an object in this
                                        namespace: lower case letters, digits, ''-''
                                        and ''.'''
                                      rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                                required:
                                - key
                                - name
                                type: object
                            required:
                            - secretKeyRef
                            type: object
                          tokenFrom:
                            description: tokenFrom selects a bearer token, instead
                              of basic authentication.
                            properties:
                              secretKeyRef:
                                description: secretKeyRef selects a key of a Secret.
                                properties:
                                  key:
                                    description: key is the key in its data.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write a key of the object''s data:
                                        letters, digits, ''-'', ''_'' and ''.'', not
                                        starting with two dots'
                                      rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                        && self != '.'
                                  name:
                                    description: name is the object's name.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write the name of an object in this
                                        namespace: lower case letters, digits, ''-''
                                        and ''.'''
                                      rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                                required:
                                - key
                                - name
                                type: object
                            required:
                            - secretKeyRef
                            type: object
                          username:
                            description: username is the user name for basic authentication,
                              such as an API key.
                            maxLength: 253
                            minLength: 1
                            type: string
                          usernameFrom:
                            description: usernameFrom selects the user name, as an
                              alternative to username.
                            properties:
                              secretKeyRef:
                                description: secretKeyRef selects a key of a Secret.
                                properties:
                                  key:
                                    description: key is the key in its data.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write a key of the object''s data:
                                        letters, digits, ''-'', ''_'' and ''.'', not
                                        starting with two dots'
                                      rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                        && self != '.'
                                  name:
                                    description: name is the object's name.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write the name of an object in this
                                        namespace: lower case letters, digits, ''-''
                                        and ''.'''
                                      rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                                required:
                                - key
                                - name
                                type: object
                            required:
                            - secretKeyRef
                            type: object
                        type: object
                        x-kubernetes-validations:
                        - message: write either tokenFrom, or passwordFrom with one
                            of username and usernameFrom
                          rule: 'has(self.tokenFrom) ? !(has(self.username) || has(self.usernameFrom)
                            || has(self.passwordFrom)) : has(self.passwordFrom) &&
                            has(self.username) != has(self.usernameFrom)'
                      headers:
                        description: headers are sent with each request, such as a
                          tenant id or an API key.
                        items:
                          description: HTTPHeader is sent with each request to an
                            HTTP service.
                          properties:
                            name:
                              description: name is the header name. Accept, Connection,
                                Content-*, Host and Transfer-Encoding are reserved.
                              maxLength: 100
                              minLength: 1
                              type: string
                              x-kubernetes-validations:
                              - message: write a name of letters, digits, '-', '_'
                                  and '.', and none of Accept, Connection, Content-*,
                                  Host and Transfer-Encoding
                                rule: self.matches('^[-A-Za-z0-9_.]+$') && !self.matches('^(?i:accept|connection|content-.*|host|transfer-encoding)$')
                            value:
                              description: value is the header value, in printable
                                ASCII. Use valueFrom for secrets.
                              maxLength: 1000
                              minLength: 1
                              pattern: ^[ -~]+$
                              type: string
                            valueFrom:
                              description: valueFrom selects the value, as an alternative
                                to value. Requires https, except on loopback.
                              properties:
                                secretKeyRef:
                                  description: secretKeyRef selects a key of a Secret.
                                  properties:
                                    key:
                                      description: key is the key in its data.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                      x-kubernetes-validations:
                                      - message: 'write a key of the object''s data:
                                          letters, digits, ''-'', ''_'' and ''.'',
                                          not starting with two dots'
                                        rule: self.matches('^[-._a-zA-Z0-9]+$') &&
                                          !self.startsWith('..') && self != '.'
                                    name:
                                      description: name is the object's name.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                      x-kubernetes-validations:
                                      - message: 'write the name of an object in this
                                          namespace: lower case letters, digits, ''-''
                                          and ''.'''
                                        rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                                  required:
                                  - key
                                  - name
                                  type: object
                              required:
                              - secretKeyRef
                              type: object
                          required:
                          - name
                          type: object
                          x-kubernetes-validations:
                          - message: write exactly one of value and valueFrom
                            rule: has(self.value) != has(self.valueFrom)
                        maxItems: 10
                        type: array
                        x-kubernetes-list-map-keys:
                        - name
                        x-kubernetes-list-type: map
                        x-kubernetes-validations:
                        - message: 'write each header once: upper and lower case make
                            the same name'
                          rule: self.all(h, self.exists_one(other, other.name.lowerAscii()
                            == h.name.lowerAscii()))
                      tls:
                        description: 'tls configures TLS for an https URL. Default:
                          the image''s CA bundle, and no client certificate.'
                        properties:
                          caFrom:
                            description: 'caFrom selects the trusted CA certificates,
                              in PEM format. Default: the image''s CA bundle.'
                            properties:
                              configMapKeyRef:
                                description: configMapKeyRef selects a key of a ConfigMap.
                                  Set this or secretKeyRef.
                                properties:
                                  key:
                                    description: key is the key in its data.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write a key of the object''s data:
                                        letters, digits, ''-'', ''_'' and ''.'', not
                                        starting with two dots'
                                      rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                        && self != '.'
                                  name:
                                    description: name is the object's name.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write the name of an object in this
                                        namespace: lower case letters, digits, ''-''
                                        and ''.'''
                                      rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                                required:
                                - key
                                - name
                                type: object
                              secretKeyRef:
                                description: secretKeyRef selects a key of a Secret.
                                  Set this or configMapKeyRef.
                                properties:
                                  key:
                                    description: key is the key in its data.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write a key of the object''s data:
                                        letters, digits, ''-'', ''_'' and ''.'', not
                                        starting with two dots'
                                      rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                        && self != '.'
                                  name:
                                    description: name is the object's name.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write the name of an object in this
                                        namespace: lower case letters, digits, ''-''
                                        and ''.'''
                                      rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                                required:
                                - key
                                - name
                                type: object
                            type: object
                            x-kubernetes-validations:
                            - message: write exactly one of secretKeyRef and configMapKeyRef
                              rule: has(self.secretKeyRef) != has(self.configMapKeyRef)
                          clientCertificateFrom:
                            description: clientCertificateFrom selects the client
                              certificate for mutual TLS.
                            properties:
                              secretRef:
                                description: secretRef selects the Secret with the
                                  certificate and private key.
                                properties:
                                  certificateKey:
                                    description: 'certificateKey is the key that holds
                                      the PEM certificate. Default: tls.crt.'
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write a key of the Secret''s data:
                                        letters, digits, ''-'', ''_'' and ''.'', not
                                        starting with two dots'
                                      rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                        && self != '.'
                                  name:
                                    description: name is the Secret's name.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write the name of a Secret in this
                                        namespace: lower case letters, digits, ''-''
                                        and ''.'''
                                      rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                                  privateKeyKey:
                                    description: 'privateKeyKey is the key that holds
                                      the PEM private key. Default: tls.key.'
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'write a key of the Secret''s data:
                                        letters, digits, ''-'', ''_'' and ''.'', not
                                        starting with two dots'
                                      rule: self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..')
                                        && self != '.'
                                required:
                                - name
                                type: object
                            required:
                            - secretRef
                            type: object
                        type: object
                      url:
                        description: url is the OTLP/HTTP endpoint, usually on port
                          4318. Relays append /v1/traces if it is missing.
                        maxLength: 500
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: write one http or https address without user, query
                            and fragment, such as https://service.example.com:8443/path
                          rule: isURL(self) && self.matches('^https?://[^/@#?, ]+(/[^#?,
                            ]*)?$')
                    required:
                    - url
                    type: object
                    x-kubernetes-validations:
                    - message: 'tls is not used with http: write an https url, or
                        leave tls out'
                      rule: '!has(self.tls) || self.url.startsWith(''https://'')'
                    - message: 'authentication would send its secret in clear text:
                        write an https url'
                      rule: '!has(self.authentication) || self.url.matches(''^(https://|http://(localhost|127([.][0-9]{1,3}){3}|[[]::1[]])(:[0-9]+)?(/|$))'')'
                    - message: 'a header with valueFrom would send its secret in clear
                        text: write an https url'
                      rule: '!has(self.headers) || self.headers.all(h, !has(h.valueFrom))
                        || self.url.matches(''^(https://|http://(localhost|127([.][0-9]{1,3}){3}|[[]::1[]])(:[0-9]+)?(/|$))'')'
                    - message: write either authentication or the header Authorization
                      rule: '!has(self.headers) || !has(self.authentication) || self.headers.all(h,
                        h.name.lowerAscii() != ''authorization'')'
                  contextColumn:
                    description: 'contextColumn is a text, json or jsonb column with
                      the trace context, which relays send as headers. It can hold
                      a W3C traceparent, a JSON object, or Java properties as in Debezium''s
                      tracingspancontext. Default: the context in the event''s own
                      headers.'
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'write at most 63 bytes: PostgreSQL truncates longer
                        names, and non-ASCII characters take several bytes'
                      rule: size(bytes(self)) <= 63
                    - message: 'write a name without NUL: PostgreSQL does not allow
                        it'
                      rule: '!self.contains(''\u0000'')'
                type: object
                x-kubernetes-validations:
                - message: write contextColumn, collector or both
                  rule: has(self.contextColumn) || has(self.collector)
              wakeUp:
                description: 'wakeUp configures how relays detect new rows. Default:
                  mode Auto.'
                properties:
                  channel:
                    description: channel is the NOTIFY channel of your insert trigger.
                      Required with mode Notify, not allowed otherwise.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'write at most 63 bytes: PostgreSQL truncates longer
                        names, and non-ASCII characters take several bytes'
                      rule: size(bytes(self)) <= 63
                    - message: 'write a name without NUL: PostgreSQL does not allow
                        it'
                      rule: '!self.contains(''\u0000'')'
                  mode:
                    description: 'mode is Auto, Poll or Notify. Auto uses the relayfleet_wake
                      trigger, and falls back to polling without it or with database.pooling
                      Transaction. Notify listens to a trigger of your own, and cannot
                      be combined with database.pooling Transaction. Default: Auto.'
                    enum:
                    - Auto
                    - Poll
                    - Notify
                    type: string
                type: object
                x-kubernetes-validations:
                - message: 'mode Notify and channel belong together: write both, or
                    neither'
                  rule: (has(self.mode) && self.mode == 'Notify') == has(self.channel)
            required:
            - database
            - kafka
            type: object
            x-kubernetes-validations:
            - message: write exactly one of table ("schema.table" in lower case) and
                tableRef (exact schema and name)
              rule: has(self.table) != has(self.tableRef)
            - message: 'write topic: the default topic is required (optional only
                with topicFrom.template or preset Debezium)'
              rule: has(self.topic) || (has(self.topicFrom) && has(self.topicFrom.template))
                || (has(self.mapping) && has(self.mapping.preset) && self.mapping.preset
                == 'Debezium' && !has(self.topicFrom))
            - message: maxClaimSeconds must not be less than leaseDurationSeconds
                (30 when unset)
              rule: '!has(self.maxClaimSeconds) || self.maxClaimSeconds >= (has(self.leaseDurationSeconds)
                ? self.leaseDurationSeconds : 30)'
            - message: 'priority cannot be combined with ordering mode Key, because
                an urgent event would overtake earlier ones of its key: write one
                of them'
              rule: '!(has(self.ordering) && has(self.ordering.mode) && self.ordering.mode
                == ''Key'' && has(self.priority) && has(self.priority.enabled) &&
                self.priority.enabled)'
            - message: 'ordering mode Key needs a key: map mapping.columns.key'
              rule: self.?ordering.?mode.orValue('None') != 'Key' || !self.?mapping.?columns.?key.hasValue()
                || size(self.mapping.columns.key) > 0
            - message: 'wakeUp mode Notify cannot be combined with database.pooling
                Transaction: a transaction pooler does not forward notifications;
                write mode Poll'
              rule: '!(has(self.wakeUp) && has(self.wakeUp.mode) && self.wakeUp.mode
                == ''Notify'' && has(self.database.pooling) && self.database.pooling
                == ''Transaction'')'
            - message: 'a fleet has at least one relay: write replicas 1 or more,
                or suspend: true to stop all relays'
              rule: self.?scaling.?mode.orValue('Auto') != 'Manual' || !has(self.replicas)
                || self.replicas >= 1
            - fieldPath: .maxEventsPerSecond
              message: 'relays share the rate limit through session locks, which database.pooling
                Transaction cannot hold: connect directly or through a pooler in session
                mode'
              rule: '!has(self.maxEventsPerSecond) || self.?database.?pooling.orValue(''Session'')
                != ''Transaction'''
            - fieldPath: .encoding
              message: 'Avro and AvroString need a schema registry: write schemaRegistry'
              rule: has(self.schemaRegistry) || (self.?encoding.?key.orValue('Plain')
                != 'Avro' && self.?encoding.?value.orValue('Plain') != 'AvroString')
            - fieldPath: .provision
              message: 'only the topic of spec.topic can be created: write topic,
                or leave provision.topic out'
              rule: '!self.?provision.?topic.hasValue() || has(self.topic)'
            - fieldPath: .provision
              message: 'a table cannot be created through a pooler in transaction
                mode: write provision.table.ownerURIFrom, with a direct URI'
              rule: '!self.?provision.?table.hasValue() || has(self.provision.table.ownerURIFrom)
                || self.?database.?pooling.orValue(''Session'') != ''Transaction'''
            - fieldPath: .provision
              message: 'existingRows Skip is for claims by shard: with a status column,
                relays publish the rows that have the status ready'
              rule: self.?provision.?table.?existingRows.orValue('Publish') != 'Skip'
                || self.?mapping.?preset.orValue('Queue') == 'Queue' || size(self.?mapping.?columns.?status.orValue('status'))
                == 0
            - message: 'ordering mode Table needs claims by shard, because one relay
                must own all rows: use preset Queue'
              rule: self.?ordering.?mode.orValue('None') != 'Table' || self.?mapping.?preset.orValue('Queue')
                == 'Queue' || size(self.?mapping.?columns.?status.orValue('status'))
                == 0
            - fieldPath: .ordering.mode
              message: 'is required with claims in rows: write Key to keep each key''s
                events in order, although a scheduled, retried or FAILED event then
                holds up its key, or None to let them overtake each other'
              optionalOldSelf: true
              rule: self.?ordering.?mode.hasValue() || self.?priority.?enabled.orValue(false)
                || self.?mapping.?preset.orValue('Queue') == 'Queue' || size(self.?mapping.?columns.?status.orValue('status'))
                == 0 || size(self.?mapping.?columns.?key.orValue('key')) == 0 || (oldSelf.hasValue()
                && !(oldSelf.value().?ordering.?mode.hasValue() || oldSelf.value().?priority.?enabled.orValue(false)
                || oldSelf.value().?mapping.?preset.orValue('Queue') == 'Queue' ||
                size(oldSelf.value().?mapping.?columns.?status.orValue('status'))
                == 0 || size(oldSelf.value().?mapping.?columns.?key.orValue('key'))
                == 0))
            - fieldPath: .mapping
              message: 'without mapping.filter, relays would publish all other rows
                of the table too: restore the filter, or write suspend: true in the
                edit that removes it'
              rule: '!oldSelf.?mapping.?filter.hasValue() || self.?mapping.?filter.hasValue()
                || self.?suspend.orValue(false) || oldSelf.?suspend.orValue(false)
                || (has(self.tableRef) ? self.tableRef.schema + ''.'' + self.tableRef.name
                : self.table.contains(''.'') ? self.table : ''public.'' + self.table)
                != (has(oldSelf.tableRef) ? oldSelf.tableRef.schema + ''.'' + oldSelf.tableRef.name
                : oldSelf.table.contains(''.'') ? oldSelf.table : ''public.'' + oldSelf.table)'
          status:
            default:
              observedGeneration: -1
            description: status is the observed state, in which a missing value means
              unknown rather than zero. The operator updates it when a condition or
              the number of relays changes, when events become blocked or are repaired,
              and when a number doubles or halves (at most every 30 s). Otherwise
              it does so every ten minutes, so the numbers can be that old.
            properties:
              backlog:
                description: backlog is the newest backlog sample from any relay.
                  While the BacklogKnown condition is not True, it is the last known
                  sample and its ages are lower bounds.
                properties:
                  arrivalsPerMinute:
                    description: arrivalsPerMinute is the insert rate between the
                      last two samples, including rolled-back inserts.
                    format: int64
                    type: integer
                  blocked:
                    description: blocked is the number of rows, up to countLimit,
                      that wait behind a FAILED or retrying event. Absent in ordering
                      mode None.
                    format: int64
                    type: integer
                  blockedBy:
                    description: blockedBy lists the primary keys of up to ten FAILED
                      rows that block others. While blocked is below countLimit, those
                      that block the most come first.
                    items:
                      maxLength: 200
                      type: string
                    maxItems: 10
                    type: array
                    x-kubernetes-list-type: atomic
                  countLimit:
                    description: countLimit caps the row counts. A count equal to
                      it is a lower bound.
                    format: int64
                    type: integer
                  eligible:
                    description: eligible is the number of claimable rows, up to countLimit.
                      It excludes rows blocked by an earlier event. With claims by
                      shard it includes the events in flight.
                    format: int64
                    type: integer
                  estimatedRows:
                    description: estimatedRows is a rounded estimate of eligible plus
                      blocked rows, present only once their sum reaches countLimit.
                      It comes from a sample of the table's pages, or from a count
                      if the sample finds few rows and the backlog is below 100000.
                    format: int64
                    type: integer
                  expiredLeases:
                    description: expiredLeases is the number of claimed rows whose
                      lease has expired, up to countLimit. Absent with claims by shard.
                    format: int64
                    type: integer
                  failed:
                    description: failed is the number of FAILED rows, up to countLimit.
                    format: int64
                    type: integer
                  inFlight:
                    description: inFlight is the number of claimed rows, up to countLimit.
                      Absent with claims by shard.
                    format: int64
                    type: integer
                  oldestEligibleAgeSeconds:
                    description: 'oldestEligibleAgeSeconds is the backlog age: how
                      long the oldest event that can be published has been due. It
                      moves in steps, like summary.lagSeconds. Scaling uses the exact
                      age.'
                    format: int64
                    type: integer
                  oldestUnsentAgeSeconds:
                    description: oldestUnsentAgeSeconds is the age of the oldest row
                      that is neither SENT nor FAILED, including the blocked rows
                      and delayed retries that the backlog age leaves out.
                    format: int64
                    type: integer
                  publishedPerMinute:
                    description: publishedPerMinute is the number of events that the
                      fleet published in the last minute. Above 16 relays it is extrapolated
                      from a subset.
                    format: int64
                    type: integer
                  reclaimedPerMinute:
                    description: reclaimedPerMinute is the number of rows claimed
                      again after lease expiry in the last minute. Absent with claims
                      by shard.
                    format: int64
                    type: integer
                  rejectedStalePerMinute:
                    description: rejectedStalePerMinute is the number of outcomes
                      rejected in the last minute because the relay had lost its claim.
                    format: int64
                    type: integer
                  sampledAt:
                    description: sampledAt is when the sample was taken.
                    format: date-time
                    type: string
                  tableBytes:
                    description: tableBytes is the table's size on disk, including
                      indexes.
                    format: int64
                    type: integer
                type: object
              chartData:
                description: chartData holds the last hour's backlog age, throughput
                  and ready relays for the charts of the plugin's web page. Its format
                  is internal, so use the metrics in your own tools.
                maxLength: 4096
                type: string
              conditions:
                description: conditions report the fleet's health. The manual's reference
                  lists every type and reason.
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
                maxItems: 32
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              eventsInDoubt:
                description: eventsInDoubt is the exact number of events that may
                  have been published twice despite ExactlyOnce, since the table's
                  journal was created. It is updated within a minute, and the relays
                  log the IDs. Absent with AtLeastOnce, and until a relay reports
                  it.
                format: int64
                type: integer
              image:
                description: image is the configured relay image.
                maxLength: 500
                type: string
              lease:
                description: lease shows the latencies that spec.leaseDurationSeconds
                  must cover. Each is the worst of all relays over the last 5 to 10
                  minutes of activity.
                properties:
                  claimP99Milliseconds:
                    description: claimP99Milliseconds is the 99th percentile of the
                      time to claim a batch.
                    format: int64
                    type: integer
                  pauseMaxMilliseconds:
                    description: 'pauseMaxMilliseconds is the longest process stall:
                      a freeze, CPU starvation, or CPU throttling within one second.'
                    format: int64
                    type: integer
                  recoverySeconds:
                    description: recoverySeconds is how long a crashed relay's rows
                      wait for another relay, given the current lease and no older
                      backlog. With claims by shard it applies to a frozen or disconnected
                      relay; a crashed process frees its shards at once.
                    format: int64
                    type: integer
                  sendP99Milliseconds:
                    description: sendP99Milliseconds is the 99th percentile of the
                      time to send a batch.
                    format: int64
                    type: integer
                  settleP99Milliseconds:
                    description: settleP99Milliseconds is the 99th percentile of the
                      time to record outcomes.
                    format: int64
                    type: integer
                  shortestSafeSeconds:
                    description: shortestSafeSeconds is the shortest lease that covers
                      these latencies.
                    format: int64
                    type: integer
                type: object
              limits:
                description: 'limits lists the features that the table cannot support:
                  attempts (attempts are unlimited), failed (permanent errors are
                  retried at the maximum backoff), age (retry.maxAgeSeconds does not
                  apply), token (see mapping.columns.claimToken).'
                items:
                  enum:
                  - attempts
                  - failed
                  - age
                  - token
                  type: string
                maxItems: 4
                type: array
                x-kubernetes-list-type: set
              observedGeneration:
                description: observedGeneration is the last reconciled generation,
                  or -1 before the first reconcile.
                format: int64
                type: integer
              provisionedFor:
                description: provisionedFor is a hash of the fields for which spec.provision
                  last succeeded.
                maxLength: 64
                type: string
              readyReplicas:
                description: readyReplicas is the number of ready relay pods. A relay
                  becomes ready once it has run a claim and reached the broker. It
                  stays ready during an outage.
                format: int32
                type: integer
              replicas:
                description: replicas is the number of relay pods.
                format: int32
                type: integer
              scaling:
                description: scaling is the latest scaling decision.
                properties:
                  activeKeys:
                    description: activeKeys is the number of keys that can be published
                      in parallel in ordering mode Key. A row without a key counts
                      as one key. A value above 100 is a lower bound. With claims
                      by shard it is the number of shards that have eligible rows,
                      in any ordering mode.
                    format: int64
                    type: integer
                  baselineHasOutages:
                    description: baselineHasOutages is true if recurring outages may
                      have lowered baselinePerMinute.
                    type: boolean
                  baselinePerMinute:
                    description: baselinePerMinute is the fleet's throughput in events
                      before the last scale-up or revert. Absent once that change
                      has been evaluated.
                    format: int64
                    type: integer
                  desiredReplicas:
                    description: desiredReplicas is the number of relays to run.
                    format: int32
                    type: integer
                  effective:
                    description: effective is spec.scaling with defaults applied.
                    properties:
                      catchUpSeconds:
                        description: catchUpSeconds is the target time to clear a
                          backlog.
                        format: int32
                        type: integer
                      cooldownSeconds:
                        description: cooldownSeconds is the minimum time between two
                          size changes.
                        format: int32
                        type: integer
                      maxReplicas:
                        description: maxReplicas is the maximum number of relays.
                        format: int32
                        type: integer
                      minReplicas:
                        description: minReplicas is the minimum number of relays.
                        format: int32
                        type: integer
                      mode:
                        description: mode is Auto or Manual.
                        maxLength: 64
                        type: string
                      onIneffectiveScaleUp:
                        description: onIneffectiveScaleUp is the action when added
                          relays do not raise throughput.
                        maxLength: 64
                        type: string
                      scaleDownWindowSeconds:
                        description: scaleDownWindowSeconds is the stabilization window
                          for scaling down.
                        format: int32
                        type: integer
                      scaleUpWindowSeconds:
                        description: scaleUpWindowSeconds is the stabilization window
                          for scaling up.
                        format: int32
                        type: integer
                      targetBacklogAgeSeconds:
                        description: targetBacklogAgeSeconds is the backlog age above
                          which the fleet grows.
                        format: int32
                        type: integer
                      utilizationPercent:
                        description: utilizationPercent is the target utilization
                          of a relay.
                        format: int32
                        type: integer
                    required:
                    - catchUpSeconds
                    - cooldownSeconds
                    - maxReplicas
                    - minReplicas
                    - mode
                    - onIneffectiveScaleUp
                    - scaleDownWindowSeconds
                    - scaleUpWindowSeconds
                    - targetBacklogAgeSeconds
                    - utilizationPercent
                    type: object
                  estimatedDrainSeconds:
                    description: estimatedDrainSeconds is the time to clear the backlog
                      at the current rates. Absent if unknown or if the backlog is
                      not shrinking.
                    format: int64
                    type: integer
                  historyCompleteAt:
                    description: historyCompleteAt is when the operator will have
                      enough history to scale down. Absent once it has.
                    format: date-time
                    type: string
                  lastScaleFrom:
                    description: lastScaleFrom is desiredReplicas before the last
                      change.
                    format: int32
                    type: integer
                  lastScaleTime:
                    description: lastScaleTime is when desiredReplicas last changed.
                    format: date-time
                    type: string
                  lastScaleTo:
                    description: lastScaleTo is desiredReplicas after the last change.
                    format: int32
                    type: integer
                  limitedBy:
                    description: 'limitedBy names the limit that overrides recommendedReplicas,
                      if any: KeyParallelism, MaxDatabaseConnections, MaxReplicas,
                      MinReplicas, OperatorLimit, Shards or TableOwner.'
                    maxLength: 64
                    type: string
                  message:
                    description: message explains the decision.
                    maxLength: 1024
                    type: string
                  perRelayPerMinute:
                    description: perRelayPerMinute is the measured throughput of one
                      busy relay, in events. Absent until the fleet has been busy.
                    format: int64
                    type: integer
                  provenPerRelayPerMinute:
                    description: provenPerRelayPerMinute is the highest throughput
                      that one relay has reached with time to spare. A lower perRelayPerMinute
                      is put down to a slow period, and discarded after half an hour.
                    format: int64
                    type: integer
                  reason:
                    description: reason is the machine-readable reason for the decision.
                    maxLength: 64
                    type: string
                  recent:
                    description: recent lists the last ten changes of desiredReplicas,
                      newest first.
                    items:
                      description: ScaleChange is a change of desiredReplicas.
                      properties:
                        from:
                          description: from is the previous number of relays.
                          format: int32
                          type: integer
                        reason:
                          description: reason is the machine-readable reason for the
                            change.
                          maxLength: 64
                          type: string
                        time:
                          description: time is when the change was decided.
                          format: date-time
                          type: string
                        to:
                          description: to is the new number of relays.
                          format: int32
                          type: integer
                      required:
                      - from
                      - time
                      - to
                      type: object
                    maxItems: 10
                    type: array
                    x-kubernetes-list-type: atomic
                  recommendedReplicas:
                    description: recommendedReplicas is the number of relays before
                      limits are applied.
                    format: int32
                    type: integer
                  scaleUpBlockedUntil:
                    description: scaleUpBlockedUntil is when scaling up is allowed
                      again after an ineffective scale-up.
                    format: date-time
                    type: string
                type: object
              selector:
                description: selector is the label selector of the relay pods.
                maxLength: 500
                type: string
              spareReplicas:
                description: spareReplicas is the number of ready relays that have
                  no shards because one relay keeps up alone.
                format: int32
                type: integer
              summary:
                description: summary is the fleet at a glance, for kubectl get.
                properties:
                  blocked:
                    description: blocked is backlog.blocked. Absent while the backlog
                      is unknown.
                    format: int64
                    type: integer
                  drainSeconds:
                    description: drainSeconds is scaling.estimatedDrainSeconds. Present
                      only while the backlog is over its target and draining as planned.
                    format: int64
                    type: integer
                  lagSeconds:
                    description: 'lagSeconds is the backlog age, shown as LAG. It
                      moves in steps: when the age doubles or halves, or else every
                      ten minutes. The metric relayfleet_fleet_backlog_age_seconds
                      has the exact age. Absent while the backlog is unknown.'
                    format: int64
                    type: integer
                  oldestUnsentSeconds:
                    description: oldestUnsentSeconds is backlog.oldestUnsentAgeSeconds.
                      Absent while the backlog is unknown.
                    format: int64
                    type: integer
                  ordering:
                    description: 'ordering is the ordering mode in effect: Key, Table
                      or None.'
                    maxLength: 64
                    type: string
                  reason:
                    description: reason is the condition reason that best explains
                      the state, such as DatabaseUnreachable, BrokerUnreachable or
                      CatchingUp.
                    maxLength: 64
                    type: string
                  state:
                    description: 'state sums up the conditions in one word: Stalled,
                      NotReady, Outage, Unknown, Behind, Blocked, FailedEvents, Warning,
                      Updating, Suspended or Publishing.'
                    maxLength: 64
                    type: string
                type: object
              topic:
                description: topic describes spec.topic. Absent until a relay reports
                  it, or if spec.topic is unset.
                properties:
                  name:
                    description: name is the topic name.
                    maxLength: 249
                    type: string
                  partitions:
                    description: partitions is the partition count.
                    format: int32
                    type: integer
                  partitionsAddedAt:
                    description: partitionsAddedAt is when the last increase was observed.
                    format: date-time
                    type: string
                  partitionsBefore:
                    description: partitionsBefore is the partition count before the
                      last observed increase.
                    format: int32
                    type: integer
                type: object
              version:
                description: version is the version that the relays last reported,
                  or a comma-separated list during an upgrade.
                maxLength: 200
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: 'metadata.name: use at most 50 characters and ''-'' in place of
            ''.'', because pods and labels are named after it'
          rule: size(self.metadata.name) <= 50 && !self.metadata.name.contains('.')
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.replicas
        statusReplicasPath: .status.replicas
      status: {}
