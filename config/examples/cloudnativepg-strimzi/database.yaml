apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: orders-db, namespace: shop}
spec:
  instances: 3
  smartShutdownTimeout: 10   # open sessions delay a failover this long; the default is 180 s
  storage: {size: 50Gi}
  postgresql:
    synchronous: {method: any, number: 1, failoverQuorum: true}
    parameters:
      max_connections: "140"   # the default, and 40 for the relays
      autovacuum_naptime: 10s
---
apiVersion: postgresql.cnpg.io/v1
kind: DatabaseRole
metadata: {name: orders-db-relay, namespace: shop}
spec:
  cluster: {name: orders-db}
  name: relay
  login: true
  passwordSecret: {name: orders-db-relay}
