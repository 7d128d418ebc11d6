---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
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
    - description: relays that are ready
      jsonPath: .status.readyReplicas
      name: Relays
      type: integer
    - description: seconds that the oldest row has been due for
      jsonPath: .status.backlog.oldestEligibleAgeSeconds
      name: Lag
      type: integer
    - description: the lag in seconds above which the fleet grows
      jsonPath: .status.scaling.effective.targetBacklogAgeSeconds
      name: Target
      type: integer
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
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
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          OutboxRelay is a fleet of relays that publish the rows of one PostgreSQL
          outbox table to Kafka.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: spec is what the user wants. The operator never writes it.
            properties:
              backlog:
                description: |-
                  backlog says when the backlog is too large for the user. It is a condition
                  and never changes the size of the fleet. Unset: never.
                properties:
                  limitBytes:
                    description: |-
                      limitBytes is how large the table may be on disk, in bytes, with its indexes
                      and the rows that are published already. Unset: any size.
                    format: int64
                    maximum: 1000000000000000
                    minimum: 1048576
                    type: integer
                  limitRows:
                    description: 'limitRows is how many rows may wait to be claimed.
                      Unset: any number.'
                    format: int64
                    maximum: 1000000000000
                    minimum: 1
                    type: integer
                type: object
              batchSize:
                description: |-
                  batchSize is how many rows a claim takes at most. Unset: 500. A change
                  rolls the relays.
                format: int32
                maximum: 10000
                minimum: 1
                type: integer
              database:
                description: database says how to reach the outbox.
                properties:
                  host:
                    description: |-
                      host is the server's name or IP address, instead of uriFrom. A change rolls
                      the relays.
                    maxLength: 253
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: write a host name or an IP address, without scheme,
                        port or brackets
                      rule: self.matches('^([a-zA-Z0-9][a-zA-Z0-9._-]*|[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*)$')
                  name:
                    description: name is the database's name, with host. A change
                      rolls the relays.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: write a database name without '@' and '/'
                      rule: '!self.contains(''@'') && !self.contains(''/'')'
                    - message: 'write at most 63 bytes: PostgreSQL cuts longer names,
                        and letters outside ASCII take several bytes'
                      rule: size(bytes(self)) <= 63
                    - message: 'write a name without NUL: PostgreSQL has no such character'
                      rule: '!self.contains(''\u0000'')'
                  passwordFrom:
                    description: |-
                      passwordFrom is where the role's password is, with host. It is re-read when
                      it changes, without a restart.
                    properties:
                      secretKeyRef:
                        description: secretKeyRef names the Secret and the key in
                          it.
                        properties:
                          key:
                            description: key is the key in the object's data.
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
                    description: |-
                      pooling is Session, or Transaction where a pooler stands in between that
                      gives each transaction any session. Unset: Session. A change rolls the
                      relays.
                    enum:
                    - Session
                    - Transaction
                    type: string
                  port:
                    description: 'port is the server''s port, with host. Unset: 5432.
                      A change rolls the relays.'
                    format: int32
                    maximum: 65535
                    minimum: 1
                    type: integer
                  tls:
                    description: |-
                      tls says what the server must prove. Unset: VerifyFull with the trusted
                      certificates of the image.
                    properties:
                      caFrom:
                        description: |-
                          caFrom is where the relays find the PEM certificates to trust. Unset:
                          those of the image.
                        properties:
                          configMapKeyRef:
                            description: configMapKeyRef names a ConfigMap and the
                              key in it.
                            properties:
                              key:
                                description: key is the key in the object's data.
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
                            description: secretKeyRef names a Secret and the key in
                              it.
                            properties:
                              key:
                                description: key is the key in the object's data.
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
                        description: 'clientCertificateFrom is what the relays show
                          the server. Unset: nothing.'
                        properties:
                          secretRef:
                            description: secretRef names the Secret and its keys.
                            properties:
                              certificateKey:
                                description: 'certificateKey is the key of the PEM
                                  certificate. Unset: tls.crt.'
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
                                description: 'privateKeyKey is the key of the PEM
                                  private key. Unset: tls.key.'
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
                        description: |-
                          mode is VerifyFull (certificate and host name), VerifyCA (certificate
                          only), Require (encrypted, nothing checked) or Disable (not encrypted).
                          A stricter sslmode in the URI applies. Unset: VerifyFull. A change rolls
                          the relays.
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
                    description: |-
                      uriFrom is where the relays find a PostgreSQL connection URI with user
                      and password. It is re-read when it changes, without a restart.
                      Unset: host, name, usernameFrom and passwordFrom are required.
                    properties:
                      secretKeyRef:
                        description: secretKeyRef names the Secret and the key in
                          it.
                        properties:
                          key:
                            description: key is the key in the object's data.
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
                  usernameFrom:
                    description: |-
                      usernameFrom is where the role's name is, with host. It is re-read when it
                      changes, without a restart.
                    properties:
                      secretKeyRef:
                        description: secretKeyRef names the Secret and the key in
                          it.
                        properties:
                          key:
                            description: key is the key in the object's data.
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
                    with an optional port
                  rule: 'has(self.uriFrom) ? !(has(self.host) || has(self.port) ||
                    has(self.name) || has(self.usernameFrom) || has(self.passwordFrom))
                    : has(self.host) && has(self.name) && has(self.usernameFrom) &&
                    has(self.passwordFrom)'
              image:
                description: |-
                  image pins the relays' image. Unset: the operator's own, which then
                  follows every upgrade of the operator.
                maxLength: 500
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: write an image reference without spaces, such as registry.example.com/relayfleet:v1
                  rule: self.matches('^[^ \t\n]+$')
              kafka:
                description: kafka says how to reach the broker.
                properties:
                  authentication:
                    description: 'authentication is how the relays log in. Unset:
                      not at all.'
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
                        description: |-
                          extensions are the SASL extensions of an OAUTHBEARER login, such as Confluent
                          Cloud's logicalCluster and identityPoolId. Unset: none. A change rolls the relays.
                        maxProperties: 10
                        type: object
                        x-kubernetes-validations:
                        - message: write extension names in letters only, such as
                            logicalCluster; auth is reserved
                          rule: self.all(k, k.matches('^[A-Za-z]+$') && k != 'auth')
                      oauth:
                        description: oauth is how tokens are got. OAUTHBEARER requires
                          this or tokenFrom.
                        properties:
                          audience:
                            description: 'audience is asked for when it is set. Unset:
                              none. A change rolls the relays.'
                            maxLength: 500
                            minLength: 1
                            type: string
                          caFrom:
                            description: |-
                              caFrom is which certificates the token endpoint may show. Unset: those of
                              the image.
                            properties:
                              configMapKeyRef:
                                description: configMapKeyRef names a ConfigMap and
                                  the key in it.
                                properties:
                                  key:
                                    description: key is the key in the object's data.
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
                                description: secretKeyRef names a Secret and the key
                                  in it.
                                properties:
                                  key:
                                    description: key is the key in the object's data.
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
                            description: clientID is the client. A change rolls the
                              relays.
                            maxLength: 253
                            minLength: 1
                            type: string
                          clientSecretFrom:
                            description: |-
                              clientSecretFrom is where its secret is; read again when it changes, without
                              a restart.
                            properties:
                              secretKeyRef:
                                description: secretKeyRef names the Secret and the
                                  key in it.
                                properties:
                                  key:
                                    description: key is the key in the object's data.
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
                            description: 'scope is asked for when it is set. Unset:
                              none. A change rolls the relays.'
                            maxLength: 500
                            minLength: 1
                            type: string
                          tokenEndpoint:
                            description: |-
                              tokenEndpoint is the address that gives out tokens: https, or http on
                              loopback. A change rolls the relays.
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
                        description: |-
                          passwordFrom is where the password is; read again when it changes, without
                          a restart. Required, but for OAUTHBEARER, which does not take it.
                        properties:
                          secretKeyRef:
                            description: secretKeyRef names the Secret and the key
                              in it.
                            properties:
                              key:
                                description: key is the key in the object's data.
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
                        description: |-
                          tokenFrom is where a bearer token is that another program renews, such as one
                          for Amazon MSK with IAM. It is re-read when it changes, without a restart.
                          OAUTHBEARER requires this or oauth.
                        properties:
                          secretKeyRef:
                            description: secretKeyRef names the Secret and the key
                              in it.
                            properties:
                              key:
                                description: key is the key in the object's data.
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
                        description: type is the SASL mechanism. A change rolls the
                          relays.
                        enum:
                        - PLAIN
                        - SCRAM-SHA-256
                        - SCRAM-SHA-512
                        - OAUTHBEARER
                        type: string
                      username:
                        description: |-
                          username is the user. This or usernameFrom is required, but for OAUTHBEARER,
                          which takes neither. A change rolls the relays.
                        maxLength: 253
                        minLength: 1
                        type: string
                      usernameFrom:
                        description: |-
                          usernameFrom is where the user is; read again when it changes, without a
                          restart. Unset: username.
                        properties:
                          secretKeyRef:
                            description: secretKeyRef names the Secret and the key
                              in it.
                            properties:
                              key:
                                description: key is the key in the object's data.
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
                        of oauth; other types take neither
                      rule: 'self.type == ''OAUTHBEARER'' ? has(self.oauth) != has(self.tokenFrom)
                        : !has(self.oauth) && !has(self.tokenFrom)'
                    - message: extensions are only for type OAUTHBEARER
                      rule: self.type == 'OAUTHBEARER' || !has(self.extensions)
                    - message: write exactly one of username and usernameFrom
                      rule: self.type == 'OAUTHBEARER' || has(self.username) != has(self.usernameFrom)
                    - message: 'write passwordFrom: where the relays find the password'
                      rule: self.type == 'OAUTHBEARER' || has(self.passwordFrom)
                    - message: 'OAUTHBEARER takes no username and no password: write
                        oauth alone, or tokenFrom'
                      rule: self.type != 'OAUTHBEARER' || !(has(self.username) ||
                        has(self.usernameFrom) || has(self.passwordFrom))
                  bootstrapServers:
                    description: |-
                      bootstrapServers are brokers as host:port, any of which lists all others.
                      A change rolls the relays.
                    items:
                      maxLength: 261
                      minLength: 1
                      type: string
                      x-kubernetes-validations:
                      - message: write host:port, such as kafka:9092, without a scheme;
                          IPv6 in brackets
                        rule: self.matches('^([a-zA-Z0-9]([a-zA-Z0-9._-]*[a-zA-Z0-9])?|[[][0-9a-fA-F:.]+[]]):([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$')
                    maxItems: 20
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                  compression:
                    description: |-
                      compression is how batches are compressed. Unset: LZ4. Azure Event Hubs gets
                      uncompressed batches unless this is Gzip. A change rolls the relays.
                    enum:
                    - LZ4
                    - Zstd
                    - None
                    - Gzip
                    type: string
                  tls:
                    description: |-
                      tls is what the brokers must prove; {} is VerifyFull with the trusted
                      certificates of the image. Unset: not encrypted.
                    properties:
                      caFrom:
                        description: 'caFrom is where the PEM certificates to trust
                          are. Unset: those of the image.'
                        properties:
                          configMapKeyRef:
                            description: configMapKeyRef names a ConfigMap and the
                              key in it.
                            properties:
                              key:
                                description: key is the key in the object's data.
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
                            description: secretKeyRef names a Secret and the key in
                              it.
                            properties:
                              key:
                                description: key is the key in the object's data.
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
                        description: 'clientCertificateFrom is what the relays show
                          the brokers. Unset: nothing.'
                        properties:
                          secretRef:
                            description: secretRef names the Secret and its keys.
                            properties:
                              certificateKey:
                                description: 'certificateKey is the key of the PEM
                                  certificate. Unset: tls.crt.'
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
                                description: 'privateKeyKey is the key of the PEM
                                  private key. Unset: tls.key.'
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
                        description: |-
                          mode is VerifyFull (certificate and host name), VerifyCA (certificate
                          only) or Require (encrypted, nothing checked). Unset: VerifyFull. A change
                          rolls the relays.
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
                - message: 'PLAIN and OAUTHBEARER would send their secret readable
                    for everybody on the way: write tls too ({} is enough where the
                    image trusts the brokers)'
                  rule: '!has(self.authentication) || has(self.tls) || self.authentication.type
                    in [''SCRAM-SHA-256'', ''SCRAM-SHA-512'']'
              leaseDurationSeconds:
                description: |-
                  leaseDurationSeconds is how long a claim holds: a row whose relay died is
                  published by another one after it. Unset: 30. A change rolls the relays.
                format: int32
                maximum: 3600
                minimum: 5
                type: integer
              mapping:
                description: |-
                  mapping says which columns and values of the table mean what. Unset: preset
                  Relayfleet.
                properties:
                  columns:
                    description: |-
                      columns are names by what they hold. Unset: the preset's; an empty name
                      says that the table has no such column. A change rolls the relays.
                    properties:
                      attempts:
                        description: |-
                          attempts is charged by each claim: a number. Without it attempts are
                          unlimited.
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      claimToken:
                        description: |-
                          claimToken is random per claim: uuid or text. Without it a lost commit is
                          fenced by the server's start time only.
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      contentType:
                        description: |-
                          contentType is the payload's media type: text. Empty: it follows from the
                          payload's type.
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      createdAt:
                        description: |-
                          createdAt is when the row was inserted: timestamptz. Without it attempts
                          alone decide about FAILED.
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      eventID:
                        description: 'eventID is the identity of the event: uuid,
                          text, bigint or integer.'
                        maxLength: 63
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      failedAt:
                        description: |-
                          failedAt is when it became FAILED: timestamptz. Without it that time goes
                          into nextAttemptAt.
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      generation:
                        description: 'generation counts claims: bigint. This or claimToken.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      headers:
                        description: 'headers is a JSON object of strings: jsonb or
                          json.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      id:
                        description: 'id is the primary key: bigint, integer, uuid
                          or text.'
                        maxLength: 63
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      key:
                        description: 'key is the key: text, uuid, bigint or integer.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      lastError:
                        description: 'lastError is why it was refused last: text.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      leaseUntil:
                        description: 'leaseUntil is when a claim runs out: timestamptz.'
                        maxLength: 63
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      nextAttemptAt:
                        description: 'nextAttemptAt is when a waiting row is due:
                          timestamptz.'
                        maxLength: 63
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      partitionKey:
                        description: partitionKey is the column by which the table
                          is partitioned.
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      payload:
                        description: 'payload is the payload: bytea, text, json or
                          jsonb; NULL is a tombstone.'
                        maxLength: 63
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      priority:
                        description: priority is a number; larger goes first, where
                          priority is enabled.
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      sentAt:
                        description: |-
                          sentAt is when it was published: timestamptz. Without it that time goes
                          into nextAttemptAt.
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      sequence:
                        description: |-
                          sequence is a number that rises with every insert: the order of ordering
                          mode Key. Empty: the id serves, where that is a number.
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      status:
                        description: 'status is the state: text, a number or an enum.'
                        maxLength: 63
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      topic:
                        description: 'topic is a row''s own topic: text.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                    type: object
                  headers:
                    description: |-
                      headers are further columns that become headers; NULL is none. Unset: none.
                      A change rolls the relays.
                    items:
                      description: HeaderColumn makes a header of a column.
                      properties:
                        column:
                          description: 'column is its value: text, uuid or a number.'
                          maxLength: 63
                          minLength: 1
                          type: string
                          x-kubernetes-validations:
                          - message: 'write at most 63 bytes: PostgreSQL cuts longer
                              names, and letters outside ASCII take several bytes'
                            rule: size(bytes(self)) <= 63
                          - message: 'write a name without NUL: PostgreSQL has no
                              such character'
                            rule: '!self.contains(''\u0000'')'
                        name:
                          description: name is the header's.
                          maxLength: 249
                          minLength: 1
                          type: string
                      required:
                      - column
                      - name
                      type: object
                    maxItems: 20
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  preset:
                    description: |-
                      preset is the table that the rest of the mapping starts from. Unset:
                      Relayfleet. A change rolls the relays.
                    enum:
                    - Relayfleet
                    - Lab
                    - StatusCodes
                    - Token
                    - Debezium
                    type: string
                  statuses:
                    description: |-
                      statuses are values of the status column, as text. Unset: the preset's. A
                      change rolls the relays.
                    properties:
                      failed:
                        description: |-
                          failed is given up. Empty: the table cannot say so, and permanent errors
                          are retried at the longest back-off.
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      inProgress:
                        description: 'inProgress is claimed. Empty: a claim is told
                          by claimToken alone.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      ready:
                        description: ready waits to be claimed.
                        maxLength: 63
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                      sent:
                        description: sent is published.
                        maxLength: 63
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write at most 63 bytes: PostgreSQL cuts longer
                            names, and letters outside ASCII take several bytes'
                          rule: size(bytes(self)) <= 63
                        - message: 'write a name without NUL: PostgreSQL has no such
                            character'
                          rule: '!self.contains(''\u0000'')'
                    type: object
                type: object
                x-kubernetes-validations:
                - message: 'map columns.generation or columns.claimToken: a claim
                    needs one of them as its fence'
                  rule: '[self.?preset.orValue(''Relayfleet'')].all(preset, (self.?columns.?generation.hasValue()
                    ? size(self.columns.generation) > 0 : preset != ''Token'') ||
                    (self.?columns.?claimToken.hasValue() ? size(self.columns.claimToken)
                    > 0 : preset != ''Lab''))'
                - message: 'map columns.claimToken where statuses.inProgress is empty:
                    nothing else tells a claimed row'
                  rule: '[self.?preset.orValue(''Relayfleet'')].all(preset, (self.?statuses.?inProgress.hasValue()
                    ? size(self.statuses.inProgress) > 0 : preset != ''Token'') ||
                    (self.?columns.?claimToken.hasValue() ? size(self.columns.claimToken)
                    > 0 : preset != ''Lab''))'
                - message: 'write four different statuses: two states with one value
                    could not be told apart (what is unset is the preset''s)'
                  rule: '[self.?preset.orValue(''Relayfleet'')].all(preset, [[self.?statuses.?ready.orValue({''StatusCodes'':
                    ''0'', ''Token'': ''PENDING''}[?preset].orValue(''READY'')), self.?statuses.?inProgress.orValue({''StatusCodes'':
                    ''1'', ''Token'': ""}[?preset].orValue(''INPROGRESS'')), self.?statuses.?sent.orValue({''StatusCodes'':
                    ''2''}[?preset].orValue(''SENT'')), self.?statuses.?failed.orValue({''StatusCodes'':
                    ''3'', ''Lab'': ""}[?preset].orValue(''FAILED''))].filter(value,
                    size(value) > 0)].all(values, values.all(value, values.exists_one(other,
                    other == value))))'
                - message: 'what a claim writes needs a column of its own: give status,
                    generation, claimToken, attempts, leaseUntil, nextAttemptAt, sentAt,
                    failedAt and lastError names that differ from each other and from
                    id, eventID, sequence, partitionKey, key, payload and createdAt,
                    or "" where the table has none (what is unset is the preset''s)'
                  rule: '[self.?preset.orValue(''Relayfleet'')].all(preset, [[self.?columns.?status.orValue({''StatusCodes'':
                    ''send_status''}[?preset].orValue(''status'')), self.?columns.?generation.orValue({''Token'':
                    ""}[?preset].orValue(''generation'')), self.?columns.?claimToken.orValue({''Lab'':
                    ""}[?preset].orValue(''claim_token'')), self.?columns.?attempts.orValue({''Lab'':
                    ""}[?preset].orValue(''attempts'')), self.?columns.?leaseUntil.orValue(''lease_until''),
                    self.?columns.?nextAttemptAt.orValue(''next_attempt_at''), self.?columns.?sentAt.orValue({''Relayfleet'':
                    ''sent_at''}[?preset].orValue("")), self.?columns.?failedAt.orValue({''Relayfleet'':
                    ''failed_at'', ''Debezium'': ''failed_at''}[?preset].orValue("")),
                    self.?columns.?lastError.orValue({''Lab'': ""}[?preset].orValue(''last_error''))].filter(name,
                    size(name) > 0)].all(written, written.all(name, written.exists_one(other,
                    other == name)) && ![self.?columns.?id.orValue({''Token'': ''event_id''}[?preset].orValue(''id'')),
                    self.?columns.?eventID.orValue({''Debezium'': ''id''}[?preset].orValue(''event_id'')),
                    self.?columns.?sequence.orValue({''Debezium'': ''seq''}[?preset].orValue("")),
                    self.?columns.?partitionKey.orValue(""), self.?columns.?key.orValue({''Relayfleet'':
                    ''key'', ''Debezium'': ''aggregateid''}[?preset].orValue(''aggregate_key'')),
                    self.?columns.?payload.orValue(''payload''), self.?columns.?createdAt.orValue({''Lab'':
                    "", ''Debezium'': ""}[?preset].orValue(''created_at''))].exists(name,
                    size(name) > 0 && name in written)))'
              maxBytesInFlight:
                description: |-
                  maxBytesInFlight bounds the payloads that a relay holds, in bytes; a row
                  that is larger by itself is held alone. A relay needs about three times as
                  much memory and 64 MiB beside it: the default limit does up to 134217728.
                  Unset: 33554432. A change rolls the relays.
                format: int64
                maximum: 1073741824
                minimum: 1048576
                type: integer
              maxClaimSeconds:
                description: |-
                  maxClaimSeconds is how long a claim is renewed at most while its sends go
                  on; then they are cut and the claim runs out. Unset: four leases. A change
                  rolls the relays.
                format: int32
                maximum: 7200
                minimum: 5
                type: integer
              networkPolicy:
                description: |-
                  networkPolicy says who may connect to the relays. Unset: whoever the
                  cluster lets.
                properties:
                  metricsNamespace:
                    description: |-
                      metricsNamespace is the namespace whose pods may read metrics. Only with
                      mode Create. Unset: monitoring.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'write the name of a namespace: lower case letters,
                        digits and ''-'''
                      rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                  mode:
                    description: |-
                      mode is None, or Create: then only the operator may ask for reports, and
                      only pods of metricsNamespace for metrics. What relays connect to stays
                      open. Unset: None.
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
                description: 'ordering says in which order events are published. Unset:
                  any.'
                properties:
                  mode:
                    description: |-
                      mode is None (any order) or Key (an event is never published before an
                      earlier one of its key). Unset: None. A change rolls the relays.
                    enum:
                    - None
                    - Key
                    type: string
                  onFailed:
                    description: |-
                      onFailed says what a FAILED event does to later ones of its key: Halt
                      holds them back, Skip lets them go. Only with mode Key. Unset: Halt. A
                      change rolls the relays.
                    enum:
                    - Halt
                    - Skip
                    type: string
                type: object
                x-kubernetes-validations:
                - message: 'onFailed is only for mode Key: write mode Key, or leave
                    onFailed out'
                  rule: '!has(self.onFailed) || (has(self.mode) && self.mode == ''Key'')'
              pod:
                description: pod overrides parts of the relays' pods.
                properties:
                  annotations:
                    additionalProperties:
                      description: AnnotationValue is the value of an annotation.
                      maxLength: 4096
                      type: string
                    description: annotations are added to the pods. A change rolls
                      the relays.
                    maxProperties: 20
                    type: object
                    x-kubernetes-validations:
                    - message: 'write annotations as name or prefix/name: letters,
                        digits, ''-'', ''_'' and ''.'''
                      rule: self.all(k, k.matches('^([a-z0-9]([-a-z0-9.]{0,250}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                    - message: 'annotations of relayfleet.io/ are the operator''s
                        own: choose other names'
                      rule: self.all(k, !k.contains('relayfleet.io/'))
                    - message: 'relays run with the container runtime''s own AppArmor
                        and seccomp profiles: leave these annotations out'
                      rule: self.all(k, !k.contains('apparmor.security.') && !k.contains('seccomp.security.'))
                  env:
                    description: |-
                      env are further variables of the relay container. Only those are allowed
                      that cannot lead a relay elsewhere. A change rolls the relays.
                    items:
                      description: EnvironmentVariable is a variable of the relay
                        container.
                      properties:
                        name:
                          description: name is the variable.
                          enum:
                          - GOGC
                          - GOMAXPROCS
                          - GOMEMLIMIT
                          - GOTRACEBACK
                          - TZ
                          type: string
                        value:
                          description: value is its value.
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
                    description: |-
                      imagePullSecrets are Secrets of the same namespace that the image is fetched
                      with. A change rolls the relays.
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
                    description: |-
                      labels are added to the pods. Those of Kubernetes and of the operator are
                      not for writing. A change rolls the relays.
                    maxProperties: 20
                    type: object
                    x-kubernetes-validations:
                    - message: 'write labels as name or prefix/name: letters, digits,
                        ''-'', ''_'' and ''.'''
                      rule: self.all(k, k.matches('^([a-z0-9]([-a-z0-9.]{0,250}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                    - message: 'labels of app.kubernetes.io/, relayfleet.io/ and pod-template-hash
                        are what the relays are found by: choose other names'
                      rule: self.all(k, !k.startsWith('app.kubernetes.io/') && !k.contains('relayfleet.io/')
                        && k != 'pod-template-hash')
                  resources:
                    description: |-
                      resources are the relay container's. What is unset has the operator's
                      default: requests of 100m CPU and 128Mi memory, a limit of 512Mi memory.
                      A change rolls the relays.
                    properties:
                      limits:
                        additionalProperties:
                          x-kubernetes-preserve-unknown-fields: true
                          minimum: 0
                          pattern: '^(write a quantity as 500m, 2 or 1Gi){0}\+?([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE]\+?[0-9]{1,2})?$'
                          maxProperties: 0
                          maxItems: 0
                          not:
                            enum: [true, false, {}, []]
                        description: 'limits are what the container cannot exceed.
                          Unset: 512Mi memory.'
                        maxProperties: 5
                        type: object
                      requests:
                        additionalProperties:
                          x-kubernetes-preserve-unknown-fields: true
                          minimum: 0
                          pattern: '^(write a quantity as 500m, 2 or 1Gi){0}\+?([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE]\+?[0-9]{1,2})?$'
                          maxProperties: 0
                          maxItems: 0
                          not:
                            enum: [true, false, {}, []]
                        description: 'requests are what the scheduler sets aside.
                          Unset: 100m CPU, 128Mi memory.'
                        maxProperties: 5
                        type: object
                    type: object
                  scheduling:
                    description: |-
                      scheduling says which nodes the pods may run on. Unset: any; they are spread
                      over zones and nodes where that is possible.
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
                        description: nodeSelector are labels that a node must have.
                          A change rolls the relays.
                        maxProperties: 20
                        type: object
                      priorityClassName:
                        description: priorityClassName is the pods' class of priority.
                          A change rolls the relays.
                        maxLength: 253
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'write the name of a PriorityClass: lower case
                            letters, digits, ''-'' and ''.'''
                          rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                      tolerations:
                        description: |-
                          tolerations are taints of nodes that the pods put up with. A change rolls
                          the relays.
                        items:
                          description: |-
                            Toleration is a taint of nodes that pods put up with, as in a pod's own
                            tolerations.
                          properties:
                            effect:
                              description: 'effect is the taint''s effect. Unset:
                                every one.'
                              enum:
                              - NoSchedule
                              - PreferNoSchedule
                              - NoExecute
                              type: string
                            key:
                              description: 'key is the taint''s key. Unset: every
                                key, with operator Exists.'
                              maxLength: 316
                              minLength: 1
                              type: string
                              x-kubernetes-validations:
                              - message: 'write a key as name or prefix/name: letters,
                                  digits, ''-'', ''_'' and ''.'''
                                rule: self.matches('^([a-z0-9]([-a-z0-9.]{0,250}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')
                            operator:
                              description: 'operator is Equal (the value too) or Exists
                                (any value). Unset: Equal.'
                              enum:
                              - Equal
                              - Exists
                              type: string
                            tolerationSeconds:
                              description: |-
                                tolerationSeconds is how long a pod stays on a node with effect NoExecute.
                                Unset: for ever.
                              format: int64
                              maximum: 86400
                              minimum: 0
                              type: integer
                            value:
                              description: 'value is the taint''s value, for operator
                                Equal. Unset: empty.'
                              maxLength: 63
                              type: string
                              x-kubernetes-validations:
                              - message: 'write the value of a label: letters, digits,
                                  ''-'', ''_'' and ''.'''
                                rule: self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                          type: object
                          x-kubernetes-validations:
                          - message: write a key, or operator Exists to put up with
                              every taint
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
                description: |-
                  podMonitor lets the Prometheus operator find the relays' metrics. Unset: it
                  does not.
                properties:
                  intervalSeconds:
                    description: |-
                      intervalSeconds is how often the relays are asked. Only with mode Create.
                      Unset: as Prometheus asks by itself.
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
                    description: |-
                      labels are added to the PodMonitor: many a Prometheus takes only those with
                      a label of its own. Only with mode Create.
                    maxProperties: 20
                    type: object
                    x-kubernetes-validations:
                    - message: 'write labels as name or prefix/name: letters, digits,
                        ''-'', ''_'' and ''.'''
                      rule: self.all(k, k.matches('^([a-z0-9]([-a-z0-9.]{0,250}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                    - message: 'labels of app.kubernetes.io/ and relayfleet.io/ are
                        the operator''s own: choose other names'
                      rule: self.all(k, !k.startsWith('app.kubernetes.io/') && !k.contains('relayfleet.io/'))
                  mode:
                    description: |-
                      mode is None, or Create, which needs the kinds of the Prometheus operator.
                      Unset: None.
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
                description: 'priority lets events with a higher priority go first.
                  Unset: they do not.'
                properties:
                  enabled:
                    description: 'enabled says whether. Unset: false. A change rolls
                      the relays.'
                    type: boolean
                  oldestPercent:
                    description: |-
                      oldestPercent is the share of each claim that goes to the rows that have
                      been due longest, whatever their priority. Only with enabled. Unset: 10. A
                      change rolls the relays.
                    format: int32
                    maximum: 50
                    minimum: 1
                    type: integer
                type: object
                x-kubernetes-validations:
                - message: 'oldestPercent is only for enabled: true'
                  rule: '!has(self.oldestPercent) || (has(self.enabled) && self.enabled)'
              replicas:
                description: |-
                  replicas is the size of the fleet in scaling mode Manual; kubectl scale and
                  a HorizontalPodAutoscaler write it. Unset: the fleet stays as large as it is.
                  In mode Auto it means nothing, and the status says so.
                format: int32
                maximum: 100
                minimum: 0
                type: integer
              retention:
                description: 'retention says what becomes of published rows. Unset:
                  they stay.'
                properties:
                  policy:
                    description: |-
                      policy is Keep, or Delete after the window. Unset: Keep. A change rolls
                      the relays. Delete needs the DELETE grant and an index.
                    enum:
                    - Keep
                    - Delete
                    type: string
                  sentSeconds:
                    description: |-
                      sentSeconds is the window since the row was published. Only with policy
                      Delete. Unset: 604800. A change rolls the relays.
                    format: int32
                    maximum: 31536000
                    minimum: 60
                    type: integer
                  statuses:
                    description: |-
                      statuses may be deleted, as the table has them: none that waits, is claimed
                      or has FAILED. Only with policy Delete; required with preset StatusCodes,
                      where what is SENT is not consumed yet. Unset: the SENT status. A change
                      rolls the relays.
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
                x-kubernetes-validations:
                - message: 'sentSeconds and statuses are only for policy Delete: write
                    policy Delete, or leave them out'
                  rule: (has(self.policy) && self.policy == 'Delete') || (!has(self.sentSeconds)
                    && !has(self.statuses))
              retry:
                description: |-
                  retry says what happens to an event that the broker refuses. Unset: the
                  defaults of its fields.
                properties:
                  backoffSeconds:
                    description: |-
                      backoffSeconds is the wait after the first refusal; it doubles. Unset: 5.
                      A change rolls the relays.
                    format: int32
                    maximum: 86400
                    minimum: 1
                    type: integer
                  maxAgeSeconds:
                    description: |-
                      maxAgeSeconds is how old an event must also be to be FAILED. 0: attempts
                      alone decide. Unset: 86400. A change rolls the relays.
                    format: int32
                    maximum: 31536000
                    minimum: 0
                    type: integer
                  maxAttempts:
                    description: |-
                      maxAttempts is how often an event is tried before it may be FAILED.
                      Unset: 10. A change rolls the relays.
                    format: int32
                    maximum: 1000
                    minimum: 1
                    type: integer
                  maxBackoffSeconds:
                    description: |-
                      maxBackoffSeconds is where doubling ends. Unset: 300, or backoffSeconds
                      if that is more. A change rolls the relays.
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
                description: |-
                  scaling says how the size of the fleet follows the backlog. Unset: the
                  defaults of its fields.
                properties:
                  catchUpSeconds:
                    description: |-
                      catchUpSeconds is within what time a backlog shall be worked off, which says
                      how many relays it takes. Unset: 300.
                    format: int32
                    maximum: 86400
                    minimum: 10
                    type: integer
                  cooldownSeconds:
                    description: |-
                      cooldownSeconds is the least time between two changes of the size, in
                      either direction. 0: none. Unset: 60.
                    format: int32
                    maximum: 3600
                    minimum: 0
                    type: integer
                  maxDatabaseConnections:
                    description: |-
                      maxDatabaseConnections is how many connections to the database the fleet may
                      need, which limits its size. Unset: no limit.
                    format: int32
                    maximum: 10000
                    minimum: 10
                    type: integer
                  maxReplicas:
                    description: 'maxReplicas is the greatest number of relays in
                      mode Auto. Unset: 10.'
                    format: int32
                    maximum: 100
                    minimum: 1
                    type: integer
                  minReplicas:
                    description: 'minReplicas is the least number of relays in mode
                      Auto. Unset: 1.'
                    format: int32
                    maximum: 100
                    minimum: 1
                    type: integer
                  mode:
                    description: |-
                      mode is Auto (the operator decides the size) or Manual (spec.replicas is the
                      size, and the decision only advice). Unset: Auto.
                    enum:
                    - Auto
                    - Manual
                    type: string
                  onIneffectiveScaleUp:
                    description: |-
                      onIneffectiveScaleUp says what becomes of relays that were added and did not
                      help: Revert (they go again, and none is added for half an hour), Hold (they
                      stay, and none is added) or Ignore. Unset: Revert.
                    enum:
                    - Revert
                    - Hold
                    - Ignore
                    type: string
                  scaleDownWindowSeconds:
                    description: |-
                      scaleDownWindowSeconds is how long fewer relays must have been enough
                      before the fleet shrinks. Unset: 300.
                    format: int32
                    maximum: 3600
                    minimum: 10
                    type: integer
                  scaleUpWindowSeconds:
                    description: |-
                      scaleUpWindowSeconds is how long the age must have been over the target
                      before the fleet grows. 0: at once. Unset: 30.
                    format: int32
                    maximum: 3600
                    minimum: 0
                    type: integer
                  targetBacklogAgeSeconds:
                    description: |-
                      targetBacklogAgeSeconds is how long the oldest row may have been due
                      before the fleet grows. Unset: 30.
                    format: int32
                    maximum: 86400
                    minimum: 1
                    type: integer
                  utilizationPercent:
                    description: |-
                      utilizationPercent is how busy relays shall be, in percent of what one is
                      known to publish. Unset: 80.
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
              suspend:
                description: |-
                  suspend says that no relay shall run. What is claimed is given back; nothing
                  is published until it is false again. Unset: false.
                type: boolean
              table:
                description: |-
                  table is the outbox: "schema.table", or "table" in schema public. Lower
                  case; a name with other characters goes into tableRef. A change rolls
                  the relays.
                maxLength: 127
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: write schema.table or table in lower case letters, digits
                    and '_', each at most 63 long; any other name goes into tableRef
                  rule: self.matches('^([a-z_][a-z0-9_]{0,62}[.])?[a-z_][a-z0-9_]{0,62}$')
              tableRef:
                description: |-
                  tableRef is the outbox by its verbatim names, upper case and special
                  characters included.
                properties:
                  name:
                    description: name is the table's name in its schema.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'write at most 63 bytes: PostgreSQL cuts longer names,
                        and letters outside ASCII take several bytes'
                      rule: size(bytes(self)) <= 63
                    - message: 'write a name without NUL: PostgreSQL has no such character'
                      rule: '!self.contains(''\u0000'')'
                  schema:
                    description: schema is the table's schema.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'write at most 63 bytes: PostgreSQL cuts longer names,
                        and letters outside ASCII take several bytes'
                      rule: size(bytes(self)) <= 63
                    - message: 'write a name without NUL: PostgreSQL has no such character'
                      rule: '!self.contains(''\u0000'')'
                required:
                - name
                - schema
                type: object
              topic:
                description: |-
                  topic is where events go whose row names no topic of its own. It may be
                  left out only where topicFrom.template or the preset names one for every
                  row. A change rolls the relays.
                maxLength: 249
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: 'write a Kafka topic name: letters, digits, ''.'', ''_''
                    and ''-'', and not just dots'
                  rule: self.matches('^[a-zA-Z0-9._-]+$') && self != '.' && self !=
                    '..'
              topicFrom:
                description: |-
                  topicFrom is where a row's own topic is. Unset: the mapping's column. A
                  change rolls the relays.
                properties:
                  column:
                    description: |-
                      column holds the topic; NULL means spec.topic. This or template. A change
                      rolls the relays.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'write at most 63 bytes: PostgreSQL cuts longer names,
                        and letters outside ASCII take several bytes'
                      rule: size(bytes(self)) <= 63
                    - message: 'write a name without NUL: PostgreSQL has no such character'
                      rule: '!self.contains(''\u0000'')'
                  template:
                    description: |-
                      template is a topic in which {column} stands for the row's value; at least
                      one does. This or column. A change rolls the relays.
                    maxLength: 249
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: write a topic with at least one column in braces, such
                        as outbox.event.{aggregatetype}
                      rule: self.matches('^[a-zA-Z0-9._-]*([{][^{}]{1,63}[}][a-zA-Z0-9._-]*)+$')
                    - message: write columns of at most 63 bytes, without NUL
                      rule: self.split('{').all(part, !part.contains('}') || (size(bytes(part.split('}')[0]))
                        <= 63 && !part.contains('\u0000')))
                type: object
                x-kubernetes-validations:
                - message: write exactly one of column and template
                  rule: has(self.column) != has(self.template)
              wakeUp:
                description: 'wakeUp says how relays learn of new rows. Unset: by
                  asking.'
                properties:
                  channel:
                    description: |-
                      channel is what a trigger of yours notifies. Required with mode Notify, and
                      only for it. A change rolls the relays.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'write at most 63 bytes: PostgreSQL cuts longer names,
                        and letters outside ASCII take several bytes'
                      rule: size(bytes(self)) <= 63
                    - message: 'write a name without NUL: PostgreSQL has no such character'
                      rule: '!self.contains(''\u0000'')'
                  mode:
                    description: |-
                      mode is Poll, or Notify: poll less, and LISTEN as well. Unset: Poll. A
                      change rolls the relays.
                    enum:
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
                tableRef (schema and name as PostgreSQL has them)
              rule: has(self.table) != has(self.tableRef)
            - message: 'write topic: it is where events go that name no topic of their
                own (only topicFrom.template, or preset Debezium, can do without)'
              rule: has(self.topic) || (has(self.topicFrom) && has(self.topicFrom.template))
                || (has(self.mapping) && has(self.mapping.preset) && self.mapping.preset
                == 'Debezium' && !has(self.topicFrom))
            - message: maxClaimSeconds must not be less than leaseDurationSeconds
                (30 when unset)
              rule: '!has(self.maxClaimSeconds) || self.maxClaimSeconds >= (has(self.leaseDurationSeconds)
                ? self.leaseDurationSeconds : 30)'
            - message: 'priority contradicts ordering mode Key, because an urgent
                event would overtake earlier ones of its key: write one of them'
              rule: '!(has(self.ordering) && has(self.ordering.mode) && self.ordering.mode
                == ''Key'' && has(self.priority) && has(self.priority.enabled) &&
                self.priority.enabled)'
            - message: 'ordering mode Key needs a number that rises with every insert:
                map mapping.columns.sequence'
              rule: 'self.?ordering.?mode.orValue(''None'') != ''Key'' || !(self.?mapping.?preset.orValue(''Relayfleet'')
                in [''Token'', ''Debezium'']) || (self.?mapping.?columns.?sequence.hasValue()
                ? size(self.mapping.columns.sequence) > 0 : self.mapping.preset ==
                ''Debezium'')'
            - message: 'ordering mode Key needs a key: map mapping.columns.key'
              rule: self.?ordering.?mode.orValue('None') != 'Key' || !self.?mapping.?columns.?key.hasValue()
                || size(self.mapping.columns.key) > 0
            - message: 'priority needs a column: map mapping.columns.priority'
              rule: '!self.?priority.?enabled.orValue(false) || (self.?mapping.?columns.?priority.hasValue()
                ? size(self.mapping.columns.priority) > 0 : self.?mapping.?preset.orValue(''Relayfleet'')
                in [''Relayfleet'', ''StatusCodes''])'
            - message: 'wakeUp mode Notify contradicts database.pooling Transaction:
                such a pooler passes no notifications on; write mode Poll'
              rule: '!(has(self.wakeUp) && has(self.wakeUp.mode) && self.wakeUp.mode
                == ''Notify'' && has(self.database.pooling) && self.database.pooling
                == ''Transaction'')'
            - message: 'write retention.statuses: with preset StatusCodes what is
                SENT (2) is not consumed yet; ["4"] deletes what is'
              rule: '!(has(self.retention) && has(self.retention.policy) && self.retention.policy
                == ''Delete'' && has(self.mapping) && has(self.mapping.preset) &&
                self.mapping.preset == ''StatusCodes'') || has(self.retention.statuses)'
            - message: 'retention.statuses must name only what is done: rows that
                wait, are claimed or have FAILED are never deleted; leave out the
                ready, inProgress and failed status of the mapping'
              rule: '!has(self.retention) || !has(self.retention.statuses) || [self.?mapping.?preset.orValue(''Relayfleet'')].all(preset,
                [self.?mapping.?statuses.?ready.orValue({''StatusCodes'': ''0'', ''Token'':
                ''PENDING''}[?preset].orValue(''READY'')), self.?mapping.?statuses.?inProgress.orValue({''StatusCodes'':
                ''1'', ''Token'': ""}[?preset].orValue(''INPROGRESS'')), self.?mapping.?statuses.?failed.orValue({''StatusCodes'':
                ''3'', ''Lab'': ""}[?preset].orValue(''FAILED''))].all(value, !(value
                in self.retention.statuses)))'
            - message: 'a fleet has at least one relay: write replicas 1 or more,
                or suspend: true to have none'
              rule: self.?scaling.?mode.orValue('Auto') != 'Manual' || !has(self.replicas)
                || self.replicas >= 1
          status:
            default:
              observedGeneration: -1
            description: status is what the operator knows.
            properties:
              backlog:
                description: backlog is the last look at the table that is known.
                properties:
                  arrivalsPerMinute:
                    description: |-
                      arrivalsPerMinute is how many rows were inserted between the last two looks,
                      per minute, those of rolled-back transactions included.
                    format: int64
                    type: integer
                  countLimit:
                    description: 'countLimit is where the counts stop: one that equals
                      it means "or more".'
                    format: int64
                    type: integer
                  eligible:
                    description: eligible is how many rows could be claimed. It stops
                      at countLimit.
                    format: int64
                    type: integer
                  expiredLeases:
                    description: |-
                      expiredLeases is how many rows are claimed by relays that are gone. It
                      stops at countLimit.
                    format: int64
                    type: integer
                  failed:
                    description: |-
                      failed is how many rows are FAILED and wait for somebody. It stops at
                      countLimit.
                    format: int64
                    type: integer
                  inFlight:
                    description: inFlight is how many rows are claimed. It stops at
                      countLimit.
                    format: int64
                    type: integer
                  oldestEligibleAgeSeconds:
                    description: |-
                      oldestEligibleAgeSeconds is how long the oldest row that could be claimed
                      has been due. It is what the size of the fleet follows.
                    format: int64
                    type: integer
                  oldestUnsentAgeSeconds:
                    description: |-
                      oldestUnsentAgeSeconds is how long ago the oldest row was inserted that is
                      neither SENT nor FAILED; delayed retries count.
                    format: int64
                    type: integer
                  publishedPerMinute:
                    description: |-
                      publishedPerMinute is how many events all relays together published in
                      the last minute.
                    format: int64
                    type: integer
                  reclaimedPerMinute:
                    description: |-
                      reclaimedPerMinute is how many rows were taken over from relays whose
                      lease had run out, in the last minute.
                    format: int64
                    type: integer
                  rejectedStalePerMinute:
                    description: |-
                      rejectedStalePerMinute is how many late writes the fence refused in the
                      last minute.
                    format: int64
                    type: integer
                  sampledAt:
                    description: sampledAt is when the look was taken.
                    format: date-time
                    type: string
                  tableBytes:
                    description: tableBytes is how large the table is on disk, with
                      its indexes.
                    format: int64
                    type: integer
                type: object
              conditions:
                description: conditions are described in conditions.go, each with
                  its polarity.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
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
              image:
                description: image is the image that the relays are told to run.
                maxLength: 500
                type: string
              lease:
                description: lease is what the relays' own times say of spec.leaseDurationSeconds.
                properties:
                  claimP99Milliseconds:
                    description: claimP99Milliseconds is what 99 of 100 claims take
                      at most.
                    format: int64
                    type: integer
                  pauseMaxMilliseconds:
                    description: |-
                      pauseMaxMilliseconds is the longest time for which a relay did not run
                      although it wanted to.
                    format: int64
                    type: integer
                  recoverySeconds:
                    description: |-
                      recoverySeconds is how long the rows of a relay that dies wait until another
                      one takes them, with the lease as it is.
                    format: int64
                    type: integer
                  sendP99Milliseconds:
                    description: sendP99Milliseconds is what 99 of 100 sends of a
                      batch take at most.
                    format: int64
                    type: integer
                  settleP99Milliseconds:
                    description: settleP99Milliseconds is what 99 of 100 records of
                      a result take at most.
                    format: int64
                    type: integer
                  shortestSafeSeconds:
                    description: shortestSafeSeconds is the shortest lease that covers
                      these times.
                    format: int64
                    type: integer
                type: object
              limits:
                description: |-
                  limits name what the table cannot record, so that what needs it is off:
                  attempts, failed, age, token. Absent: nothing, or nobody has said yet.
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
                description: |-
                  observedGeneration is the generation of the spec that was processed last;
                  -1 before the first time.
                format: int64
                type: integer
              readyReplicas:
                description: |-
                  readyReplicas is how many of them are ready. A relay is ready once it has
                  claimed and reached the broker, and stays so in an outage.
                format: int32
                type: integer
              replicas:
                description: replicas is how many relay pods there are.
                format: int32
                type: integer
              scaling:
                description: scaling is the last decision about the size of the fleet.
                properties:
                  activeKeys:
                    description: |-
                      activeKeys is how many keys relays can work on side by side, in ordering mode
                      Key. 101 and more mean "or more".
                    format: int64
                    type: integer
                  desiredReplicas:
                    description: desiredReplicas is how many relays there shall be.
                    format: int32
                    type: integer
                  effective:
                    description: effective is the policy with its defaults filled
                      in.
                    properties:
                      catchUpSeconds:
                        description: catchUpSeconds is within what time a backlog
                          shall be worked off.
                        format: int32
                        type: integer
                      cooldownSeconds:
                        description: cooldownSeconds is the least time between two
                          changes.
                        format: int32
                        type: integer
                      maxReplicas:
                        description: maxReplicas is the greatest number of relays.
                        format: int32
                        type: integer
                      minReplicas:
                        description: minReplicas is the least number of relays.
                        format: int32
                        type: integer
                      mode:
                        description: mode is Auto or Manual.
                        maxLength: 64
                        type: string
                      onIneffectiveScaleUp:
                        description: onIneffectiveScaleUp is what becomes of relays
                          that did not help.
                        maxLength: 64
                        type: string
                      scaleDownWindowSeconds:
                        description: scaleDownWindowSeconds is how long fewer relays
                          must have been enough.
                        format: int32
                        type: integer
                      scaleUpWindowSeconds:
                        description: scaleUpWindowSeconds is how long the age must
                          have been over the target.
                        format: int32
                        type: integer
                      targetBacklogAgeSeconds:
                        description: targetBacklogAgeSeconds is the age above which
                          the fleet grows.
                        format: int32
                        type: integer
                      utilizationPercent:
                        description: utilizationPercent is how busy relays shall be.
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
                    description: |-
                      estimatedDrainSeconds is how long the backlog takes at the present rates.
                      Absent: it is not known, or the backlog does not fall.
                    format: int64
                    type: integer
                  historyCompleteAt:
                    description: |-
                      historyCompleteAt is from when on the operator has watched for long enough
                      to take relays away. Absent: since before the last write.
                    format: date-time
                    type: string
                  lastScaleFrom:
                    description: lastScaleFrom is what desiredReplicas was before
                      that.
                    format: int32
                    type: integer
                  lastScaleTime:
                    description: lastScaleTime is when desiredReplicas last changed.
                    format: date-time
                    type: string
                  lastScaleTo:
                    description: lastScaleTo is what it became.
                    format: int32
                    type: integer
                  limitedBy:
                    description: |-
                      limitedBy says what keeps desiredReplicas from recommendedReplicas:
                      KeyParallelism, MaxDatabaseConnections, MaxReplicas, MinReplicas,
                      OperatorLimit or TableOwner. Absent: nothing.
                    maxLength: 64
                    type: string
                  message:
                    description: message is the decision in one sentence with numbers.
                    maxLength: 1024
                    type: string
                  perRelayPerMinute:
                    description: |-
                      perRelayPerMinute is how many events one busy relay is known to publish per
                      minute. Absent: none has been busy yet.
                    format: int64
                    type: integer
                  reason:
                    description: reason is the decision in one word.
                    maxLength: 64
                    type: string
                  recent:
                    description: recent are the last changes of desiredReplicas, the
                      newest first.
                    items:
                      description: ScaleChange is a change of desiredReplicas.
                      properties:
                        from:
                          description: from is the size before.
                          format: int32
                          type: integer
                        reason:
                          description: reason is the decision in one word.
                          maxLength: 64
                          type: string
                        time:
                          description: time is when it was decided.
                          format: date-time
                          type: string
                        to:
                          description: to is the size after.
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
                    description: recommendedReplicas is how many there would be without
                      limits.
                    format: int32
                    type: integer
                  scaleUpBlockedUntil:
                    description: |-
                      scaleUpBlockedUntil is when relays may be added again, after some that were
                      added did not help.
                    format: date-time
                    type: string
                type: object
              selector:
                description: selector selects the relay pods, in the form of a label
                  selector string.
                maxLength: 500
                type: string
              topic:
                description: 'topic is what is known of spec.topic. Absent: nothing
                  yet, or spec has none.'
                properties:
                  name:
                    description: name is the topic that the numbers are of.
                    maxLength: 249
                    type: string
                  partitions:
                    description: partitions is how many partitions it has.
                    format: int32
                    type: integer
                  partitionsAddedAt:
                    description: partitionsAddedAt is when it was last seen to grow.
                    format: date-time
                    type: string
                  partitionsBefore:
                    description: partitionsBefore is how many it had before it was
                      last seen to grow.
                    format: int32
                    type: integer
                type: object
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
