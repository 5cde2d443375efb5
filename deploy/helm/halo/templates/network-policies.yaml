{{- $h := include "halo.settings" . | fromJson }}
{{- $hasJob := eq (include "halo.newStore.creator" $h) "new-store" }}
{{- if $h.networkPolicy.enabled }}
{{- $dns := include "halo.network.dns" $h }}
{{ include "halo.network.policy" (list $h (print $h.names.full "-default-deny") "" "" "" dict) }}
---
{{ include "halo.network.policy" (list $h (print $h.names.full "-allow-dns") "" "" $dns dict) }}
{{- range $key, $part := include "halo.parts" $h | fromJson }}
{{- $ingress := include "halo.network.ingress" (list $h $key $part) }}
{{- $egress := include "halo.network.egress" (list $h $key) }}
---
{{ include "halo.network.policy" (list $h $part.name $part.component $ingress $egress dict) }}
{{- end }}
{{- if and $hasJob $h.hasDatabase }}
---
{{ include "halo.network.policy" (list $h (print $h.names.full "-new-store") "new-store" "" (include "halo.network.egress" (list $h "server")) dict) }}
{{- end }}
{{- if and $h.server.enabled $h.server.database.migrateJob.enabled }}
{{- /* The job runs before the other policies exist, so its own is an earlier hook. */}}
{{- $hook := include "halo.job.hook" (list -1 "before-hook-creation") | fromYaml }}
{{- $egress := print $dns (include "halo.network.database" $h) }}
---
{{ include "halo.network.policy" (list $h $h.names.migrate "migrate" "" $egress $hook) }}
{{- end }}
{{- end }}
{{- if and $h.database.postgresql.enabled (or $h.networkPolicy.enabled (include "halo.postgres.needsPolicy" $h)) }}
{{- $servers := include "halo.network.pods" (list $h $h.names.component) | fromYamlArray }}
{{- if $hasJob }}
{{- $servers = concat $servers (include "halo.network.pods" (list $h "new-store") | fromYamlArray) }}
{{- end }}
{{- $ingress := include "halo.network.rule" (list "from" $servers (list $h.database.postgresql.port)) }}
---
{{ include "halo.network.policy" (list $h $h.names.postgres "postgresql" $ingress "" dict) }}
{{- end }}
