apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: {{ quote .Release.Name }}
  namespace: {{ quote .Release.Namespace }}
  annotations:
    argocd.argoproj.io/sync-wave: "2"
spec:
  table: {{ printf "%s.%s" .Values.table.schema .Values.table.name | quote }}
  topic: {{ quote .Values.topic }}
  {{- with .Values.delivery }}
  delivery: {{ quote . }}
  {{- end }}
  database:
    uriFrom: {secretKeyRef: {name: {{ quote .Values.database.relaySecret }}, key: uri}}
    tls: {caFrom: {secretKeyRef: {name: {{ quote .Values.database.caSecret }}, key: ca.crt}}}
  kafka:
    bootstrapServers: {{ toJson .Values.kafka.bootstrapServers }}
  scaling: {{ toJson .Values.scaling }}
