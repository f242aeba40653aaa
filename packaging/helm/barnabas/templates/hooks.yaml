{{- /* The ConfigMap changes only after "prepare", which therefore gets the next release as an argument. */ -}}
{{- $next := omit (include "barnabas.release" . | fromYaml) "topics" "acls" | toJson }}
{{- $hooks := dict "pre-upgrade,pre-rollback" (list "prepare" "--next" $next) "post-install,post-upgrade,post-rollback" (list "finish") }}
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
      labels: {{ merge (include "barnabas.labels" $ | fromYaml) ($.Values.podLabels | default dict) | toJson }}
    spec: {{- include "barnabas.hookSpec" (prepend $arguments $) | nindent 6 }}
{{- end }}
---
apiVersion: v1
kind: Pod
metadata: {{- include "barnabas.metadata" (list . "-test") | nindent 2 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  activeDeadlineSeconds: 240
  {{- include "barnabas.hookSpec" (list . "test") | nindent 2 }}
