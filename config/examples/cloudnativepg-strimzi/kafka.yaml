apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: orders.events
  namespace: kafka
  labels: {strimzi.io/cluster: main}
spec:
  partitions: 12
  replicas: 3
  config: {min.insync.replicas: 2}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata:
  name: orders-relay
  namespace: kafka
  labels: {strimzi.io/cluster: main}
spec:
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - resource: {type: topic, name: orders.events}
      operations: [Describe, Write]
