{{- $h := include "halo.settings" . | fromJson }}
{{- $maps := dict }}
{{- if $h.server.enabled }}
  {{- if not $h.config.existingConfigMap }}
    {{- $_ := set $maps $h.names.config (dict "config.yaml" (print (toYaml $h.file) "\n")) }}
  {{- end }}
  {{- if and $h.validationSchema.enabled (not $h.validationSchema.existingConfigMap) }}
    {{- $_ := set $maps $h.names.schema (dict "openapi.yaml" $h.validationSchema.content) }}
  {{- end }}
  {{- with include "halo.controlFiles" $h }}
    {{- $_ := set $maps $h.names.control (fromYaml .) }}
  {{- end }}
{{- end }}
{{- $policy := include "halo.shadow.policy" $h | fromYaml }}
{{- if and $h.shadow.enabled $policy.isOurs }}
  {{- $_ := set $maps $policy.configMap (dict $policy.key (include "halo.shadow.snapshot" $h)) }}
{{- end }}
{{- range $name, $data := $maps }}
---
apiVersion: v1
kind: ConfigMap
{{- /* The files come first, because Helm trims the end of a document. */}}
data: {{- toYaml $data | nindent 2 }}
{{ include "halo.metadata" (list $h $name "") }}
{{- end }}
