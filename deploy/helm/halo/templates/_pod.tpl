{{/* What the pods of the server, halo-shadow, the runners and the migration share. */}}

{{- define "halo.pod.security" -}}
securityContext: {{- default dict .podSecurityContext | toYaml | nindent 2 }}
{{ include "halo.pod.pullSecrets" . }}
{{- end -}}

{{- define "halo.pod.pullSecrets" -}}
{{- with concat (default list .global.imagePullSecrets) (default list .imagePullSecrets) | uniq -}}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end -}}
{{- end -}}

{{/* (list SETTINGS NAME IMAGE RESOURCES) begins an item of a list of containers. */}}
{{- define "halo.container" -}}
- name: {{ index . 1 }}
  {{- include "halo.image" (list (first .) (index . 2)) | nindent 2 }}
  securityContext: {{- default dict (first .).securityContext | toYaml | nindent 4 }}
  resources: {{- default dict (last .) | toYaml | nindent 4 }}
{{- end -}}

{{/* (list SETTINGS SCRIPT ARGUMENT...) runs a file of scripts/. The arguments never become code. */}}
{{- define "halo.script" -}}
  {{- $name := index . 1 -}}
  {{- $code := regexReplaceAll `(?m)^#.*\n` (get (first .).scripts $name) "" -}}
command:
  - sh
  - -c
  - {{ toYaml $code | indent 2 | trim }}
  - {{ $name }}
args:
  {{- range slice . 2 }}
  - {{ include "halo.literal" . }}
  {{- end }}
{{- end -}}

{{/*
(list PORT IS_TLS READINESS_PERIOD READINESS_FAILURES READINESS_PATH).
The listeners open before the store, so
/healthz answers during a long replay. /readyz needs up to 2.5 s to see that the store is gone.
*/}}
{{- define "halo.probes" -}}
  {{- $target := printf "port: %s, scheme: %s" (first .) (index . 1 | ternary "HTTPS" "HTTP") -}}
startupProbe:
  httpGet: {path: /healthz, {{ $target }}}
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 30
readinessProbe:
  httpGet: {path: {{ last . }}, {{ $target }}}
  periodSeconds: {{ index . 2 }}
  timeoutSeconds: 3
  failureThreshold: {{ index . 3 }}
livenessProbe:
  httpGet: {path: /healthz, {{ $target }}}
  periodSeconds: 20
  timeoutSeconds: 5
  failureThreshold: 3
{{- end -}}

{{/* Not empty if this part (`server`, `shadow` or a runner) can have several replicas. */}}
{{- define "halo.isReplicated" -}}
  {{- if or .autoscaling.enabled (gt (int .replicas) 1) -}}true{{- end -}}
{{- end -}}

{{/* (list SETTINGS PART COMPONENT) begins the `spec` of a Deployment. */}}
{{- define "halo.deployment.head" -}}
  {{- $h := first . -}}{{- $part := index . 1 -}}
  {{- $strategy := default dict $h.strategy -}}
  {{- if or $part.persistence.enabled (eq (toString $strategy.type) "Recreate") -}}
    {{- /* A volume serves one process. */ -}}
    {{- $strategy = dict "type" "Recreate" -}}
  {{- else if and $h.podAntiAffinity.enabled (eq $h.podAntiAffinity.mode "required") (not $h.given.strategy)
        (include "halo.isReplicated" $part) -}}
    {{- /* There may be no node left for an additional pod. */ -}}
    {{- $strategy = dict "type" "RollingUpdate" "rollingUpdate" (dict "maxSurge" 1 "maxUnavailable" 1) -}}
  {{- end -}}
strategy: {{- toYaml $strategy | nindent 2 }}
{{- if not $part.autoscaling.enabled }}
replicas: {{ int $part.replicas }}
{{- end }}
selector:
  matchLabels: {{- include "halo.selector" (list $h (last .)) | nindent 4 }}
{{- end -}}

{{/* (list SETTINGS PART COMPONENT) */}}
{{- define "halo.pod.placement" -}}
  {{- $h := first . -}}{{- $part := index . 1 -}}
  {{- $peers := dict "matchLabels" (include "halo.selector" (list $h (last .)) | fromYaml) -}}
  {{- include "halo.fields" (list $part "nodeSelector" "tolerations" "affinity") -}}
{{- if and $h.podAntiAffinity.enabled (not $part.affinity) (include "halo.isReplicated" $part) }}
  {{- $term := dict "topologyKey" $h.podAntiAffinity.topologyKey "labelSelector" $peers }}
affinity:
  podAntiAffinity:
  {{- if eq $h.podAntiAffinity.mode "required" }}
    requiredDuringSchedulingIgnoredDuringExecution: {{- list $term | toYaml | nindent 6 }}
  {{- else }}
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm: {{- toYaml $term | nindent 10 }}
  {{- end }}
{{- end }}
{{- if $h.topologySpread.enabled }}
topologySpreadConstraints:
  {{- range $h.topologySpread.topologyKeys }}
  - topologyKey: {{ quote . }}
    maxSkew: {{ int $h.topologySpread.maxSkew }}
    whenUnsatisfiable: {{ quote $h.topologySpread.whenUnsatisfiable }}
    labelSelector: {{- toYaml $peers | nindent 6 }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* (list SETTINGS NAME COMPONENT PERSISTENCE IS_KEPT) */}}
{{- define "halo.claim" -}}
  {{- $persistence := index . 3 -}}
  {{- $keep := dict "annotations" (dict "helm.sh/resource-policy" "keep") -}}
apiVersion: v1
kind: PersistentVolumeClaim
{{ include "halo.metadata" (list (first .) (index . 1) (index . 2) (last . | ternary $keep dict)) }}
spec:
  accessModes: {{ default (list "ReadWriteOnce") $persistence.accessModes | toJson }}
  {{- with $persistence.storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests: {storage: {{ include "halo.text" $persistence.size | quote }}}
{{- end -}}

{{/* The running parts by name, each with its `values`, `name`, `service`, `component` and `metricsPort`. */}}
{{- define "halo.parts" -}}
  {{- $parts := deepCopy .runners -}}
  {{- if .server.enabled -}}
    {{- $_ := set $parts "server" (dict "values" .server "name" .names.server "service" .names.service
          "component" .names.component "metricsPort" (and .server.metrics.enabled .server.metrics.port)) -}}
  {{- end -}}
  {{- if .shadow.enabled -}}
    {{- $_ := set $parts "shadow" (dict "values" .shadow "name" .names.shadow "service" .names.shadow
          "component" "halo-shadow" "metricsPort" (include "halo.shadow.metricsPort" .)) -}}
  {{- end -}}
  {{- toJson $parts -}}
{{- end -}}
