# Cloud logins through custom endpoints, with their CA in a ConfigMap.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: everything-cloud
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
      caFrom:
        configMapKeyRef: {name: gateway-ca, key: ca.crt}
      google:
        serviceAccount: orders-relay@shop.iam.gserviceaccount.com
        provider: identitynamespace:shop.svc.id.goog:https://container.googleapis.com/v1/projects/shop/locations/europe-west3/clusters/main
        stsEndpoint: https://sts.example.com
        iamEndpoint: https://iam.example.com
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
        caFrom:
          configMapKeyRef: {name: gateway-ca, key: ca.crt}
        google:
          serviceAccount: orders-relay@shop.iam.gserviceaccount.com
          provider: identitynamespace:shop.svc.id.goog:https://container.googleapis.com/v1/projects/shop/locations/europe-west3/clusters/main
          stsEndpoint: https://sts.example.com
          iamEndpoint: https://iam.example.com
  scaling:
    maxReplicas: 4
