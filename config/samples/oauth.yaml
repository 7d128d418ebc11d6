# A Kafka cluster with OAuth. Relays fetch tokens with client credentials and renew them before they expire.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: orders-oauth
  namespace: shop
spec:
  table: public.outbox
  topic: orders.events
  delivery: ExactlyOnce
  database:
    uriFrom:
      secretKeyRef:
        name: orders-db-uri
        key: uri
  kafka:
    bootstrapServers:
    - kafka-bootstrap:9094
    tls:
      mode: VerifyFull
    authentication:
      type: OAUTHBEARER
      extensions: # only for Confluent Cloud
        logicalCluster: lkc-abc123
        identityPoolId: pool-xyz
      oauth:
        tokenEndpoint: https://login.example.com/oauth2/token
        clientID: orders
        clientSecretFrom:
          secretKeyRef:
            name: orders-oauth
            key: client-secret
        caFrom:
          secretKeyRef:
            name: login-ca
            key: ca.crt
  scaling:
    maxReplicas: 4
