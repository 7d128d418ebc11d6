# Tells kustomize which fields name other objects, so that they follow a generated name, a prefix or
# a suffix. List this file under "configurations" in your kustomization.yaml.
nameReference:
- kind: Secret
  version: v1
  fieldSpecs:
  - {kind: OutboxRelay, path: spec/database/identity/caFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/database/passwordFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/database/tls/caFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/database/tls/clientCertificateFrom/secretRef/name}
  - {kind: OutboxRelay, path: spec/database/uriFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/database/usernameFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/kafka/authentication/identity/caFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/kafka/authentication/oauth/caFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/kafka/authentication/oauth/clientSecretFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/kafka/authentication/passwordFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/kafka/authentication/tokenFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/kafka/authentication/usernameFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/kafka/tls/caFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/kafka/tls/clientCertificateFrom/secretRef/name}
  - {kind: OutboxRelay, path: spec/pod/imagePullSecrets/name}
  - {kind: OutboxRelay, path: spec/provision/table/ownerURIFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/schemaRegistry/authentication/passwordFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/schemaRegistry/authentication/tokenFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/schemaRegistry/authentication/usernameFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/schemaRegistry/headers/valueFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/schemaRegistry/tls/caFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/schemaRegistry/tls/clientCertificateFrom/secretRef/name}
  - {kind: OutboxRelay, path: spec/tracing/collector/authentication/passwordFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/tracing/collector/authentication/tokenFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/tracing/collector/authentication/usernameFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/tracing/collector/headers/valueFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/tracing/collector/tls/caFrom/secretKeyRef/name}
  - {kind: OutboxRelay, path: spec/tracing/collector/tls/clientCertificateFrom/secretRef/name}
- kind: ConfigMap
  version: v1
  fieldSpecs:
  - {kind: OutboxRelay, path: spec/database/identity/caFrom/configMapKeyRef/name}
  - {kind: OutboxRelay, path: spec/database/tls/caFrom/configMapKeyRef/name}
  - {kind: OutboxRelay, path: spec/kafka/authentication/identity/caFrom/configMapKeyRef/name}
  - {kind: OutboxRelay, path: spec/kafka/authentication/oauth/caFrom/configMapKeyRef/name}
  - {kind: OutboxRelay, path: spec/kafka/tls/caFrom/configMapKeyRef/name}
  - {kind: OutboxRelay, path: spec/schemaRegistry/tls/caFrom/configMapKeyRef/name}
  - {kind: OutboxRelay, path: spec/tracing/collector/tls/caFrom/configMapKeyRef/name}
- kind: PriorityClass
  group: scheduling.k8s.io
  fieldSpecs:
  - {kind: OutboxRelay, path: spec/pod/scheduling/priorityClassName}
- kind: OutboxRelay
  group: outbox.relayfleet.io
  fieldSpecs:
  - {kind: OutboxReplay, path: spec/relay/name}
