{{- $h := include "halo.settings" . | fromJson }}
{{- $ingress := $h.server.ingress }}
{{- if and $h.server.enabled $ingress.enabled }}
apiVersion: networking.k8s.io/v1
kind: Ingress
{{ include "halo.metadata" (list $h $h.names.server $h.names.component (pick $ingress "annotations")) }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- include "halo.fields" (list $ingress "tls") | nindent 2 }}
  rules:
    {{- range $ingress.hosts }}
    - host: {{ quote . }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: {{ quote $h.names.service }}, port: {name: http}}
    {{- end }}
{{- end }}
