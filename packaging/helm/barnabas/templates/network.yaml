apiVersion: v1
kind: Service
metadata: {{- include "barnabas.metadata" (list . "") | nindent 2 }}
  {{- with .Values.serviceAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  selector: {{- include "barnabas.nodeLabels" . | nindent 4 }}
    barnabas/broker: "true"
  ports:
    - { name: clients, port: 9092 }
    - { name: web, port: 9080 }
---
apiVersion: v1
kind: Service
metadata: {{- include "barnabas.metadata" (list . "-pods") | nindent 2 }}
spec:
  clusterIP: None
  # Nodes have to find each other to become ready.
  publishNotReadyAddresses: true
  selector: {{- include "barnabas.nodeLabels" . | nindent 4 }}
  ports:
    - { name: internal, port: 9091 }
    - { name: clients, port: 9092 }
    - { name: controllers, port: 9093 }
    - { name: web, port: 9080 }
{{- if .Values.external.type }}
{{- $port := include "barnabas.externalPort" . }}
{{- range $set, $count := dict "node" (ternary 0 .Values.controllers .Values.dedicated) "broker" .Values.brokers }}
{{- range $ordinal := until (int $count) }}
{{- $id := add $ordinal (eq $set "node" | ternary 0 100) }}
---
apiVersion: v1
kind: Service
metadata: {{- include "barnabas.metadata" (list $ (print "-external-" $id)) | nindent 2 }}
  annotations: {{ toJson $.Values.external.annotations | replace "{id}" (toString $id) }}
spec:
  type: {{ $.Values.external.type }}
  {{- with $.Values.external.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  # A broker may lead partitions before it has caught up with all others, and while it waits to stop.
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ include "barnabas.name" $ }}-{{ $set }}-{{ $ordinal }}
  ports:
    {{- if eq $.Values.external.type "NodePort" }}
    - { name: external, port: 9094, nodePort: {{ add $port $id }} }
    {{- else }}
    - { name: external, port: {{ $port }}, targetPort: 9094 }
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if .Values.networkPolicy }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "barnabas.metadata" (list . "") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "barnabas.nodeLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    {{- if .Values.allowFrom }}
    - ports: [{ port: 9094 }]
    - ports: [{ port: 9092 }, { port: 9080 }]
      from: {{ toJson .Values.allowFrom }}
    {{- else if .Values.auth.secret }}
    - ports: [{ port: 9092 }, { port: 9094 }, { port: 9080 }]
    {{- else }}
    # Without logins, every client may do everything, so other namespaces reach only what the values ask for.
    - ports: [{ port: 9092 }, { port: 9080 }]
      from: [{ podSelector: {} }]
    {{- if .Values.external.type }}
    - ports: [{ port: 9094 }]
    {{- end }}
    {{- if and (.Values.metrics).podMonitor (not .Values.registry.open) }}
    - ports: [{ port: 9080 }]
    {{- end }}
    {{- end }}
    - ports: [{ port: 9091 }, { port: 9092 }, { port: 9093 }, { port: 9080 }]
      from:
        - podSelector:
            matchLabels: {{- include "barnabas.labels" . | nindent 14 }}
{{- end }}
