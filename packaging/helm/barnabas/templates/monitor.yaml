{{- $metrics := .Values.metrics | default dict }}
{{- if $metrics.podMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "barnabas.name" . | quote }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{ merge (include "barnabas.labels" . | fromYaml) ($metrics.labels | default dict) (.Values.commonLabels | default dict) | toJson }}
spec:
  # One job for each cluster, as the dashboard expects.
  jobLabel: app.kubernetes.io/instance
  selector:
    matchLabels: {{- include "barnabas.nodeLabels" . | nindent 6 }}
  podMetricsEndpoints:
    - port: web
      path: /metrics
      interval: {{ $metrics.interval | default "30s" }}
      {{- with .Values.tls.secret }}
      scheme: https
      tlsConfig:
        serverName: {{ include "barnabas.name" $ }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
        ca: { secret: { name: {{ quote . }}, key: ca.crt } }
      {{- end }}
      {{- with $metrics.tokenSecret }}
      authorization: { credentials: { name: {{ quote . }}, key: token } }
      {{- end }}
{{- end }}
