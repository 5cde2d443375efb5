{{- $h := include "halo.settings" . | fromJson }}
{{- if $h.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
{{ include "halo.metadata" (list $h $h.names.account "" (pick $h.serviceAccount "annotations")) }}
{{- end }}
