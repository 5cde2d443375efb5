{{- $h := include "halo.settings" . | fromJson }}
{{- range $key, $part := include "halo.parts" $h | fromJson }}
{{- $selector := include "halo.selector" (list $h $part.component) }}
{{- $isTLS := and (eq $key "server") (eq (toString (dig "metrics" "tls" "enabled" false $h.file)) "true") }}
{{- $monitor := $h.serviceMonitor }}
{{- if and $part.metricsPort $monitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "halo.metadata" (list $h $part.name $part.component (pick $monitor "labels" "namespace")) }}
spec:
  selector:
    matchLabels: {{- nindent 6 $selector }}
  namespaceSelector: {{- default (dict "matchNames" (list $h.release.namespace)) $monitor.namespaceSelector | toYaml | nindent 4 }}
  endpoints:
    - port: metrics
      path: /metrics
      scheme: {{ $isTLS | ternary "https" "http" }}
      {{- include "halo.fields" (list $monitor "interval" "scrapeTimeout" "honorLabels" "tlsConfig") | nindent 6 }}
      {{- with $monitor.metricRelabeling }}
      metricRelabelings: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- $monitor = $h.monitoring.podMonitoring }}
{{- if and $part.metricsPort $monitor.enabled }}
---
apiVersion: monitoring.googleapis.com/v1
kind: PodMonitoring
{{ include "halo.metadata" (list $h $part.name $part.component (dict "labels" $monitor.additionalLabels)) }}
spec:
  selector:
    matchLabels: {{- nindent 6 $selector }}
  endpoints:
    - port: metrics
      path: /metrics
      interval: {{ default "30s" $monitor.interval | quote }}
      {{- if $isTLS }}
      scheme: https
      tls: {{- default dict $monitor.tlsConfig | toYaml | nindent 8 }}
      {{- end }}
      {{- include "halo.fields" (list $monitor "metricRelabeling") | nindent 6 }}
{{- end }}
{{- end }}
