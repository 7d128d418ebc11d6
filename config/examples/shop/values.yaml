# See docs/guides/gitops.md#a-fleet-in-your-applications-chart.

# The image of the schema Job: the operator's. Relays get theirs from the operator.
image: ghcr.io/relayfleet/relayfleet:v0.1.0
imagePullSecrets: []

table: {schema: public, name: outbox}
topic: orders.events
# Empty is AtLeastOnce.
delivery: ExactlyOnce

# The role and the Secrets exist before the installation.
database:
  relayRole: relay
  # Key uri: the connection URI of that role.
  relaySecret: orders-db-relay
  # Key uri: the connection URI of the table's owner. Only the Job mounts it.
  ownerSecret: orders-db-owner
  # Key ca.crt: the CA of the database's certificate.
  caSecret: orders-db-ca

kafka:
  bootstrapServers: ["kafka-bootstrap:9092"]

# Each relay can open eight connections to the database.
scaling: {maxReplicas: 4}
