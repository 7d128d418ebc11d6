# Creates what the table lacks, before each installation, upgrade and sync.
apiVersion: batch/v1
kind: Job
metadata:
  # A Job's name has at most 63 characters.
  name: {{ trunc 49 .Release.Name }}-outbox-schema
  namespace: {{ quote .Release.Namespace }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    # A failed Job stays until the next attempt, for its log.
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    # Argo CD prefers these: after the database and Secrets of wave 0, before the fleet.
    argocd.argoproj.io/hook: Sync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookSucceeded
    argocd.argoproj.io/sync-wave: "1"
spec:
  backoffLimit: 3
  template:
    metadata:
      annotations:
        # Mounted as relay.yaml. A ConfigMap would have to be a second hook.
        relayfleet-settings: |
          version: 2
          table: {{ toJson .Values.table }}
          topic: {{ quote .Values.topic }}
          {{- with .Values.delivery }}
          delivery: {{ quote . }}
          {{- end }}
          database: {uriFile: /etc/schema/owner-uri, tls: {mode: VerifyFull, caFile: /etc/schema/ca.crt}}
          kafka: {bootstrapServers: {{ toJson .Values.kafka.bootstrapServers }}}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {kubernetes.io/os: linux}
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: schema
        image: {{ quote .Values.image }}
        args:
        - schema
        - apply
        - --config=/etc/schema/relay.yaml
        - --uri-file=/etc/schema/owner-uri
        - --payload=json
        - --own-schema
        - {{ printf "--role=%s" .Values.database.relayRole | quote }}
        resources:
          requests: {cpu: 10m, memory: 32Mi}
          limits: {memory: 128Mi}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: schema, mountPath: /etc/schema, readOnly: true}
      volumes:
      - name: schema
        projected:
          sources:
          - downwardAPI:
              items:
              - {path: relay.yaml, fieldRef: {fieldPath: "metadata.annotations['relayfleet-settings']"}}
          - secret:
              name: {{ quote .Values.database.ownerSecret }}
              items: [{key: uri, path: owner-uri}]
          - secret:
              name: {{ quote .Values.database.caSecret }}
              items: [{key: ca.crt, path: ca.crt}]
