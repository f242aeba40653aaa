{{/* As a dependency, the chart leaves the release's own name to its parent. */}}
{{- define "barnabas.name" -}}
{{ .Values.name | default (print .Release.Name (contains "/charts/" .Template.BasePath | ternary "-kafka" "")) }}
{{- end }}

{{- define "barnabas.labels" -}}
app.kubernetes.io/name: barnabas
app.kubernetes.io/instance: {{ include "barnabas.name" . | quote }}
{{- end }}

{{/* Selects the nodes, and not the hooks. */}}
{{- define "barnabas.nodeLabels" -}}
{{ include "barnabas.labels" . }}
app.kubernetes.io/component: server
{{- end }}

{{/* Takes the context and the suffix of the name. */}}
{{- define "barnabas.metadata" -}}
name: {{ print (include "barnabas.name" (first .)) (last .) | quote }}
namespace: {{ (first .).Release.Namespace | quote }}
labels: {{ merge (include "barnabas.labels" (first .) | fromYaml) ((first .).Values.commonLabels | default dict) | toJson }}
{{- end }}

{{- define "barnabas.brokerCount" -}}
{{ add .Values.brokers (ternary 0 .Values.controllers .Values.dedicated) }}
{{- end }}

{{/* The names of a pod's volumes, between spaces. Takes the context and the name of the set. */}}
{{- define "barnabas.volumes" -}}
{{- $values := (first .).Values -}}
data
{{- if not (and $values.dedicated (eq (last .) "node")) }}
{{- range untilStep 1 (int ($values.storage.volumes | default 1)) 1 }} data-{{ . }}{{ end }}
{{- end }}
{{- end }}

{{- define "barnabas.externalPort" -}}
{{ .Values.external.port | default (eq .Values.external.type "NodePort" | ternary 31000 9094) }}
{{- end }}

{{/* What the nodes derive their settings from. A cluster id has 128 bits, so its last letter cannot be just any. */}}
{{- define "barnabas.settings" -}}
{{- $name := include "barnabas.name" . -}}
name: {{ quote $name }}
namespace: {{ quote .Release.Namespace }}
clusterDomain: {{ quote .Values.clusterDomain }}
clusterId: {{ .Values.restoreAs | default "" | splitList " " | first | default .Values.clusterId | default (print .Release.Namespace "/" $name | sha256sum | trunc 21 | printf "%sA") | quote }}
dedicated: {{ .Values.dedicated }}
tls: {{ not (empty .Values.tls.secret) }}
auth: {{ not (empty .Values.auth.secret) }}
superUsers: {{ .Values.auth.superUsers | default list | toJson }}
openRegistry: {{ .Values.registry.open }}
config: {{ .Values.config | default dict | toJson }}
{{- if gt (int .Values.storage.volumes) 1 }}
volumes: {{ .Values.storage.volumes }}
{{- end }}
{{- if (.Values.oidc).issuer }}
oidc: {{ merge (omit .Values.oidc "secret") (dict "scopes" list "userClaim" "sub") | toJson }}
{{- end }}
{{- with .Values.external.type }}
external: { type: {{ . }}, host: {{ quote $.Values.external.host }}, port: {{ include "barnabas.externalPort" $ }} }
{{- end }}
{{- end }}

{{/* Changes if, and only if, the pods have to restart. No setting depends on a size above three. */}}
{{- define "barnabas.revision" -}}
{{- $pod := include "barnabas.nodePod" (dict "root" . "set" "node" "revision" "") -}}
{{- if and .Values.dedicated .Values.controllerPods }}
{{- $pod = print $pod (pick .Values "resources" "nodeSelector" "tolerations" "affinity" | toJson) }}
{{- end -}}
{{ list $pod (include "barnabas.settings" .) (min 3 .Values.controllers) (min 3 (include "barnabas.brokerCount" .)) | toJson | sha256sum | trunc 16 }}
{{- end }}

{{- define "barnabas.release" -}}
{{ include "barnabas.settings" . }}
revision: {{ include "barnabas.revision" . | quote }}
upgrade: {{ .Release.Revision }}
restore: {{ not (empty .Values.restoreAs) }}
restoreFlags: {{ .Values.restoreAs | default "" | splitList " " | rest | join " " | quote }}
controllers: {{ .Values.controllers }}
brokers: {{ .Values.brokers }}
restartGapSeconds: {{ .Values.restartGapSeconds }}
teams: {{ .Values.teams | default dict | toJson }}
topics: {{ .Values.topics | default list | toJson }}
acls: {{ .Values.acls | default list | toJson }}
quotas: {{ .Values.quotas | default list | toJson }}
topicRules: {{ .Values.topicRules | default dict | toJson }}
{{- end }}
