{{- $mirror := .Values.mirror | default dict }}
{{- if ne (empty $mirror.secret) (empty $mirror.topics) }}
  {{- fail "Set both mirror.secret and mirror.topics, or neither." }}
{{- end }}
{{- if $mirror.secret }}
{{- $files := "/etc/barnabas/mirror" }}
{{- $service := printf "%s.%s.svc.%s:9092" (include "barnabas.name" .) .Release.Namespace .Values.clusterDomain }}
{{- $command := list "/opt/kafka/libs/barnabas" "mirror" "run" "--bootstrap-server" $service }}
{{- $command = concat $command (list "--source" (print $files "/source.properties") "--topics" $mirror.topics) ($mirror.args | default list) }}
{{- if or .Values.tls.secret .Values.auth.secret }}
{{- $command = concat $command (list "--command-config" (print $files "/destination.properties")) }}
{{- end }}
{{- $selector := set (include "barnabas.labels" . | fromYaml) "app.kubernetes.io/component" "mirror" }}
{{- /* The mirror is a client, so it gets neither the nodes' key nor the users' passwords. */}}
{{- $client := pick . "Release" "Template" "Chart" }}
{{- $_ := set $client "Values" (merge (dict "tls" dict "auth" dict) (omit .Values "tls" "auth")) }}
{{- /* A quota demands the same kinds of requests and limits from every pod. */}}
{{- $resources := dict "requests" (dict "cpu" "100m" "memory" "256Mi") "limits" (dict "memory" "1Gi") }}
{{- range $kind, $amounts := .Values.resources }}
{{- $_ := merge (get $resources $kind) (pick $amounts "cpu" "ephemeral-storage") }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "barnabas.metadata" (list . "-mirror") | nindent 2 }}
spec:
  # Two runs duplicate nothing, so the old and the new pod may overlap.
  replicas: 1
  selector:
    matchLabels: {{ toJson $selector }}
  template:
    metadata:
      labels: {{ merge (dict) $selector (.Values.podLabels | default dict) (.Values.commonLabels | default dict) | toJson }}
      annotations: {{ .Values.podAnnotations | default dict | toJson }}
    spec:
      {{- include "barnabas.podSpec" $client | nindent 6 }}
        - { name: mirror, secret: { secretName: {{ quote $mirror.secret }} } }
      containers:
        - command: {{ toJson $command }}
          resources: {{ $mirror.resources | default $resources | toJson }}
          {{- include "barnabas.container" $client | nindent 10 }}
            - { name: mirror, mountPath: {{ $files }}, readOnly: true }
{{- end }}
