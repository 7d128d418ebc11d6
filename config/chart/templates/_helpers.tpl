{{/* The prefix of object names. The Service's name must start with a letter, and must fit with "-manager-metrics". */}}
{{- define "relayfleet.fullname" -}}
{{- $name := .Values.nameOverride | default "relayfleet" -}}
{{- $prefix := contains $name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $name) -}}
{{- if regexMatch "^[0-9]" $prefix }}{{ $prefix = print "relayfleet-" $prefix }}{{ end -}}
{{- .Values.fullnameOverride | default $prefix | replace "." "-" | trunc 47 | trimAll "-" -}}
{{- end -}}

{{- define "relayfleet.manager" -}}
{{ include "relayfleet.fullname" . }}-manager
{{- end -}}

{{- define "relayfleet.namespace" -}}
{{ .Values.namespaceOverride | default .Release.Namespace }}
{{- end -}}

{{- define "relayfleet.serviceAccount" -}}
{{ .Values.serviceAccount.name | default (include "relayfleet.manager" .) }}
{{- end -}}

{{/* Tells apart the cluster-scoped objects of releases with the same name: no two of them serve the same namespace. */}}
{{- define "relayfleet.clusterSuffix" -}}
{{ with .Values.watchNamespaces }}-{{ first . }}{{ end }}
{{- end -}}

{{- define "relayfleet.image" -}}
{{- $image := .Values.image -}}
{{- if $image.digest -}}
{{ $image.repository }}{{ with $image.tag }}:{{ . }}{{ end }}@{{ $image.digest }}
{{- else -}}
{{ $image.repository }}:{{ $image.tag | default .Chart.AppVersion }}
{{- end -}}
{{- end -}}

{{/* Fixed: the NetworkPolicies of fleets select the manager by these labels. */}}
{{- define "relayfleet.selector" -}}
app.kubernetes.io/name: relayfleet
app.kubernetes.io/component: manager
{{- end -}}

{{- define "relayfleet.managerLabels" -}}
{{ include "relayfleet.selector" . }}
app.kubernetes.io/part-of: relayfleet
{{- end -}}

{{/* Removes the nulls from a map and its maps, in place. Helm leaves those without a default, and Kubernetes reads them as "" or 0. */}}
{{- define "relayfleet.dropNulls" -}}
{{- range $key, $value := . -}}
{{- if kindIs "invalid" $value }}{{ $_ := unset $ $key }}{{ else if kindIs "map" $value }}{{ include "relayfleet.dropNulls" $value }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* Merges a list of maps. The last map with a key wins, also with an empty value, which `merge` would skip. */}}
{{- define "relayfleet.merge" -}}
{{- $merged := dict -}}
{{- range . }}{{ range $key, $value := . }}{{ $_ := set $merged $key $value }}{{ end }}{{ end -}}
{{- include "relayfleet.dropNulls" $merged -}}
{{ toYaml $merged }}
{{- end -}}

{{/* An object's metadata. Takes root and name, and optionally namespace (default: the manager's), clusterScoped, labels and annotations. */}}
{{- define "relayfleet.metadata" -}}
{{- $root := .root -}}
{{- $helmLabels := dict
  "helm.sh/chart" (printf "relayfleet-%s" $root.Chart.Version | replace "+" "_" | trunc 63 | trimAll "-._")
  "app.kubernetes.io/instance" $root.Release.Name
  "app.kubernetes.io/managed-by" $root.Release.Service -}}
metadata:
  name: {{ quote .name }}
  {{- if not .clusterScoped }}
  namespace: {{ .namespace | default (include "relayfleet.namespace" $root) | quote }}
  {{- end }}
  labels: {{- include "relayfleet.merge" (list $helmLabels $root.Values.commonLabels .labels) | nindent 4 }}
  {{- with include "relayfleet.merge" (list .annotations) | fromYaml }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end -}}

{{/* The annotations of an object that neither Helm nor Argo CD may delete. */}}
{{- define "relayfleet.keep" -}}
helm.sh/resource-policy: keep
argocd.argoproj.io/sync-options: Prune=false,Delete=false
kustomize.toolkit.fluxcd.io/prune: disabled
{{- end -}}

{{/* A binding. Takes the arguments of relayfleet.metadata, and roleKind, role and account (name and namespace). */}}
{{- define "relayfleet.binding" -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ if .clusterScoped }}Cluster{{ end }}RoleBinding
{{ include "relayfleet.metadata" . }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ .roleKind }}
  name: {{ quote .role }}
subjects:
- kind: ServiceAccount
  name: {{ quote .account.name }}
  namespace: {{ quote .account.namespace }}
{{- end -}}

{{/* A Role or ClusterRole. Takes the arguments of relayfleet.metadata, and rules. */}}
{{- define "relayfleet.role" -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ if .clusterScoped }}Cluster{{ end }}Role
{{ include "relayfleet.metadata" . }}
rules:
{{ toYaml .rules }}
{{- end -}}
