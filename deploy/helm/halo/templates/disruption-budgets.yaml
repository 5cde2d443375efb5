{{- $h := include "halo.settings" . | fromJson }}
{{- range $key, $part := include "halo.parts" $h | fromJson }}
{{- $budget := $part.values.pdb }}
{{- $isOptional := and $h.isHyperfleet (eq $key "server") }}
{{- if or $budget.enabled (and (not $isOptional) (include "halo.isReplicated" $part.values)) }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "halo.metadata" (list $h $part.name $part.component) }}
spec:
  {{- if hasKey $budget "minAvailable" }}
  minAvailable: {{ toJson $budget.minAvailable }}
  {{- else }}
  maxUnavailable: {{ dig "maxUnavailable" 1 $budget | toJson }}
  {{- end }}
  selector:
    matchLabels: {{- include "halo.selector" (list $h $part.component) | nindent 6 }}
{{- end }}
{{- end }}
