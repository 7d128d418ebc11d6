# The fields that cannot be combined with those in everything.yaml or in everything-else.yaml.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: audits
  namespace: shop
spec:
  table: audits.outbox
  topic: audits.events
  database:
    uriFrom:
      secretKeyRef: {name: audits-db, key: uri}
  kafka:
    bootstrapServers: ["kafka-bootstrap:9093"]
    tls: {}
    authentication:
      type: OAUTHBEARER
      tokenFrom:
        secretKeyRef: {name: audits-kafka, key: token}
    clientID: audits,warpstream_az=eu-central-1a
  commonMetadata:
    labels: {example.com/cost-center: "4711"}
    annotations: {example.com/contact: audits@example.com}
  cloudEvents:
    source: /shop/audits
    typeFrom: {value: shop.Audited}
  tracing:
    collector:
      url: https://otlp.example.com/otlp
      authentication:
        username: audits
        passwordFrom:
          secretKeyRef: {name: audits-otlp, key: password}
  scaling:
    maxReplicas: 4
