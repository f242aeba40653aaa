{{- /* The rules that the schema cannot express, or not explain. */ -}}
{{- $brokers := include "barnabas.brokerCount" . | int }}
{{- $_ := required "Set image.repository to where you have pushed the image." .Values.image.repository }}
{{- if not (include "barnabas.name" . | regexMatch "^[a-z]([-a-z0-9]{0,43}[a-z0-9])?$") }}
  {{- fail "Set name to at most 45 lower-case letters, digits and dashes, beginning with a letter." }}
{{- end }}
{{- if eq $brokers 0 }}
  {{- fail "Dedicated controllers are not brokers: set brokers to 1 or more." }}
{{- end }}
{{- if and .Values.teams (not .Values.auth.secret) }}
  {{- fail "teams need logins: set auth.secret." }}
{{- end }}
{{- if and .Values.acls (not .Values.auth.secret) }}
  {{- fail "acls need logins: set auth.secret." }}
{{- end }}
{{- if and (.Values.metrics).podMonitor (or .Values.tls.secret .Values.auth.secret) (not .Values.metrics.tokenSecret) }}
  {{- fail "With tls or auth, the nodes serve metrics only for a token: set metrics.tokenSecret." }}
{{- end }}
{{- with .Values.oidc }}
  {{- if or .issuer .clientId .secret .publicUrl .jwksUrl .audience }}
    {{- if not (and .issuer .clientId .publicUrl .jwksUrl .audience) }}
      {{- fail "oidc needs all of issuer, clientId, publicUrl, jwksUrl and audience." }}
    {{- end }}
    {{- if not (and $.Values.tls.secret $.Values.auth.secret) }}
      {{- fail "oidc needs encryption and ACLs: set tls.secret and auth.secret." }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if and .Values.controllerPods (not .Values.dedicated) }}
  {{- fail "controllerPods needs dedicated: true." }}
{{- end }}
{{- if and .Values.allowFrom (not .Values.networkPolicy) }}
  {{- fail "allowFrom needs networkPolicy: true." }}
{{- end }}
{{- with .Values.external }}
  {{- if and .sourceRanges (ne .type "LoadBalancer") }}
    {{- fail "external.sourceRanges needs external.type: LoadBalancer." }}
  {{- end }}
  {{- if ne (empty .type) (empty .host) }}
    {{- fail "Set both external.type and external.host, or neither." }}
  {{- end }}
  {{- if and .type (not .allowPlaintext) (not (and $.Values.tls.secret $.Values.auth.secret)) }}
    {{- fail "external would let anybody read and write: set tls.secret and auth.secret, or else external.allowPlaintext." }}
  {{- end }}
  {{- if and (eq .type "LoadBalancer") (gt $brokers 1) (not (contains "{id}" .host)) }}
    {{- fail "Each broker has its own load balancer, so external.host must contain {id}." }}
  {{- end }}
{{- end }}
{{- $own := list "node.id" "broker.id" "process.roles" "log.dir" "log.dirs" "metadata.log.dir" "cordoned.log.dirs" "super.users" }}
{{- $own = concat $own (list "listeners" "advertised.listeners" "listener.security.protocol.map" "barnabas.http.listener") }}
{{- $own = concat $own (list "inter.broker.listener.name" "controller.listener.names" "zookeeper.connect") }}
{{- $own = concat $own (list "controller.quorum.voters" "controller.quorum.bootstrap.servers" "controller.quorum.auto.join.enable") }}
{{- range $key, $value := .Values.config }}
  {{- if has $key $own }}
    {{- fail (printf "Remove %s from config: it follows from the other values." $key) }}
  {{- end }}
  {{- if and (hasSuffix ".replication.factor" $key) (gt (int $value) $brokers) }}
    {{- fail (printf "%s in config is above the number of brokers, %d." $key $brokers) }}
  {{- end }}
{{- end }}
{{- $seen := dict }}
{{- range .Values.topics }}
  {{- if hasKey $seen .name }}
    {{- fail (printf "The topic %s is declared twice." .name) }}
  {{- end }}
  {{- $_ := set $seen .name true }}
  {{- if gt (int .replicas) $brokers }}
    {{- fail (printf "The topic %s has more replicas than there are brokers, %d." .name $brokers) }}
  {{- end }}
{{- end }}
