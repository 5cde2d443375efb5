{{- $h := include "halo.settings" . | fromJson }}
{{- range $part := include "halo.parts" $h | fromJson }}
{{- $scaling := $part.values.autoscaling }}
{{- if $scaling.enabled }}
{{- $targets := dict "cpu" $scaling.targetCPUUtilizationPercentage "memory" $scaling.targetMemoryUtilizationPercentage }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
{{ include "halo.metadata" (list $h $part.name $part.component) }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: {{ quote $part.name }}}
  minReplicas: {{ int $scaling.minReplicas }}
  maxReplicas: {{ int $scaling.maxReplicas }}
  metrics:
    {{- range $resource, $percent := $targets }}
    {{- if $percent }}
    - type: Resource
      resource:
        name: {{ $resource }}
        target: {type: Utilization, averageUtilization: {{ int $percent }}}
    {{- end }}
    {{- end }}
  {{- if hasKey $scaling "scaleDownStabilizationSeconds" }}
  behavior:
    scaleDown: {stabilizationWindowSeconds: {{ int $scaling.scaleDownStabilizationSeconds }}}
  {{- end }}
{{- end }}
{{- end }}
