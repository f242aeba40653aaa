{{- /* The ConfigMap changes only after "prepare", which therefore gets the next release as an argument. */ -}}
{{- $next := omit (include "barnabas.release" . | fromYaml) "teams" "topics" "acls" "quotas" "topicRules" }}
{{- /* The hook runs the checks of a start, except for those that could need the nodes' own variables and files. */}}
{{- if or .Values.env .Values.envFrom .Values.extraVolumeMounts .Values.initContainers }}
{{- $_ := set $next "hasExtras" true }}
{{- end }}
{{- /* A pod with a wrong image is never replaced, so an installation tries it first. A parent chart may yet have to create the pull Secret. */}}
{{- $before := print "pre-upgrade,pre-rollback" (contains "/charts/" .Template.BasePath | ternary "" ",pre-install") }}
{{- $labels := merge (include "barnabas.labels" . | fromYaml) (.Values.podLabels | default dict) (.Values.commonLabels | default dict) }}
{{- /* A hook with an injected sidecar would never end. */}}
{{- $annotations := dict }}
{{- range $key, $value := .Values.podAnnotations }}
{{- if not (and (regexMatch "inject|dapr.io/enabled" $key) (has (lower $value) (list "true" "enabled" "ingress"))) }}
{{- $_ := set $annotations $key $value }}
{{- end }}
{{- end }}
{{- $hooks := dict $before (list "prepare" "--next" (toJson $next)) "post-install,post-upgrade,post-rollback" (list "finish") }}
{{- range $events, $arguments := $hooks }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "barnabas.metadata" (list $ (print "-" (first $arguments))) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $events }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  # The command itself retries what may pass.
  backoffLimit: 0
  podFailurePolicy:
    rules: [{ action: Ignore, onPodConditions: [{ type: DisruptionTarget, status: "True" }] }]
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{ toJson $labels }}
      annotations: {{ toJson $annotations }}
    spec: {{- include "barnabas.hookSpec" (prepend $arguments $) | nindent 6 }}
{{- end }}
---
apiVersion: v1
kind: Pod
metadata: {{- include "barnabas.metadata" (list . "-test") | nindent 2 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
    {{- range $key, $value := $annotations }}
    {{ quote $key }}: {{ quote $value }}
    {{- end }}
spec:
  activeDeadlineSeconds: 240
  {{- include "barnabas.hookSpec" (list . "test") | nindent 2 }}
