{{- $h := include "halo.settings" . | fromJson }}
{{- range $key, $part := include "halo.parts" $h | fromJson }}
{{- $persistence := $part.values.persistence }}
{{- if and $persistence.enabled (not $persistence.existingClaim) }}
{{- $name := print $part.name (eq $key "server" | ternary "-data" "-pairs") }}
---
{{ include "halo.claim" (list $h $name $part.component $persistence true) }}
{{- end }}
{{- end }}
