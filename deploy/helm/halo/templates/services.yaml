{{- $h := include "halo.settings" . | fromJson }}
{{- range $key, $part := include "halo.parts" $h | fromJson }}
{{- $service := $part.values.service }}
---
apiVersion: v1
kind: Service
{{ include "halo.metadata" (list $h $part.service $part.component (pick $service "annotations")) }}
spec:
  type: {{ default "ClusterIP" $service.type | quote }}
  selector: {{- include "halo.selector" (list $h $part.component) | nindent 4 }}
  ports:
    {{- if $part.values.port }}
    - {name: http, port: {{ default $part.values.port $service.port | int }}, targetPort: http, protocol: TCP}
    {{- end }}
    {{- if and (eq $key "server") $h.ports.health }}
    - {name: health, port: {{ int $h.ports.health }}, targetPort: health, protocol: TCP}
    {{- end }}
    {{- with $part.metricsPort }}
    - {name: metrics, port: {{ int . }}, targetPort: metrics, protocol: TCP}
    {{- end }}
{{- end }}
