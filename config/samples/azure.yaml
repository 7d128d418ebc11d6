# Logs in to Azure Database for PostgreSQL with Microsoft Entra, so it needs no Secret. See
# docs/guides/azure.md.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: orders-azure
  namespace: shop
spec:
  table: public.outbox
  topic: orders.events
  delivery: ExactlyOnce
  database:
    host: shop.postgres.database.azure.com
    name: shop
    username: orders-relay
    identity:
      azure:
        tenantID: 11111111-2222-3333-4444-555555555555
        clientID: 66666666-7777-8888-9999-000000000000
        endpoint: https://login.microsoftonline.com # the default
  kafka:
    bootstrapServers: ["kafka-bootstrap:9093"]
    tls:
      caFrom:
        configMapKeyRef: {name: kafka-ca, key: ca.crt}
  scaling:
    maxReplicas: 4
