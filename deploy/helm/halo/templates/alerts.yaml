{{- $h := include "halo.settings" . | fromJson }}
{{- $values := $h.monitoring.prometheusRule }}
{{- $parts := include "halo.parts" $h | fromJson }}
{{- $groups := list }}
{{- if and $values.enabled (include "halo.alert.isServed" (list $h .)) }}
  {{- range $group := (.Files.Get "monitoring/alerts.yaml" | fromYaml).groups }}
    {{- $rules := list }}
    {{- range $rule := $group.rules }}
      {{- $part := include "halo.alert.part" (list $h $group.name $rule.alert) | get $parts | default dict }}
      {{- if $part.metricsPort }}
        {{- include "halo.alert.adapt" (list $h $part $rule) }}
        {{- $rules = append $rules $rule }}
      {{- end }}
    {{- end }}
    {{- with $rules }}{{ $groups = append $groups (set $group "rules" .) }}{{ end }}
  {{- end }}
{{- end }}
{{- with $groups }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "halo.metadata" (list $h $h.names.full "" (pick $values "labels" "annotations" "namespace")) }}
spec:
  groups: {{- toYaml . | nindent 4 }}
{{- end }}
