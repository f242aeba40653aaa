apiVersion: v1
kind: ConfigMap
metadata: {{- include "barnabas.metadata" (list . "") | nindent 2 }}
data:
  release.json: | {{- include "barnabas.release" . | fromYaml | toPrettyJson | nindent 4 }}
{{- range $set, $count := dict "node" .Values.controllers "broker" .Values.brokers }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "barnabas.metadata" (list $ (print "-" $set)) | nindent 2 }}
spec:
  replicas: {{ $count }}
  serviceName: {{ include "barnabas.name" $ }}-pods
  # The first pod is not ready before the others run.
  podManagementPolicy: Parallel
  {{- if $.Values.storage.deleteWhenScaled }}
  persistentVolumeClaimRetentionPolicy: { whenScaled: Delete, whenDeleted: Retain }
  {{- end }}
  selector:
    matchLabels: {{- include "barnabas.nodeLabels" $ | nindent 6 }}
      barnabas/set: {{ $set }}
  template: {{- include "barnabas.nodePod" (dict "root" $ "set" $set "revision" (include "barnabas.revision" $)) | nindent 4 }}
  volumeClaimTemplates:
    {{- range $volume := include "barnabas.volumes" (list $ $set) | splitList " " }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: { name: {{ $volume }}{{ with $.Values.storage.annotations }}, annotations: {{ toJson . }}{{ end }} }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: {{ and $.Values.dedicated (eq $set "node") | ternary $.Values.storage.controllerSize $.Values.storage.size }}
        {{- with $.Values.storage.class }}
        storageClassName: {{ quote . }}
        {{- end }}
    {{- end }}
{{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "barnabas.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "barnabas.nodeLabels" . | nindent 6 }}
