{{- $h := include "halo.settings" . | fromJson }}
{{- $values := $h.monitoring.dashboards }}
{{- if $values.enabled }}
{{- $more := pick $values "annotations" "namespace" }}
{{- $_ := set $more "labels" (dict $values.label (include "halo.text" $values.labelValue)) }}
apiVersion: v1
kind: ConfigMap
{{ include "halo.metadata" (list $h (print $h.names.full "-grafana-dashboard") "" $more) }}
data: {{- (.Files.Glob "monitoring/dashboards/*.json").AsConfig | nindent 2 }}
{{- end }}
