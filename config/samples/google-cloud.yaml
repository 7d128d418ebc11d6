# Logs in to Cloud SQL and Managed Service for Apache Kafka with IAM, so it needs no Secret. See
# docs/guides/google-cloud.md.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: orders-google
  namespace: shop
spec:
  table: public.outbox
  topic: orders.events
  delivery: ExactlyOnce
  database:
    host: 10.20.0.3
    name: shop
    username: orders-relay@shop.iam
    identity:
      google:
        serviceAccount: orders-relay@shop.iam.gserviceaccount.com
        provider: identitynamespace:shop.svc.id.goog:https://container.googleapis.com/v1/projects/shop/locations/europe-west3/clusters/main
        stsEndpoint: https://sts.googleapis.com # the default
        iamEndpoint: https://iamcredentials.googleapis.com # the default
    tls:
      mode: VerifyCA # only with the instance's own CA
      caFrom:
        configMapKeyRef: {name: cloud-sql-ca, key: server-ca.pem}
  kafka:
    bootstrapServers: ["bootstrap.events.europe-west3.managedkafka.shop.cloud.goog:9092"]
    tls: {}
    authentication:
      type: OAUTHBEARER
      identity:
        google:
          serviceAccount: orders-relay@shop.iam.gserviceaccount.com
          provider: identitynamespace:shop.svc.id.goog:https://container.googleapis.com/v1/projects/shop/locations/europe-west3/clusters/main
          stsEndpoint: https://sts.googleapis.com # the default
          iamEndpoint: https://iamcredentials.googleapis.com # the default
  scaling:
    maxReplicas: 4
