{{- define "halo.shadow.metricsPort" -}}
  {{- include "halo.text" .shadow.metricsListen | regexFind "[0-9]+$" -}}
{{- end -}}

{{/* Where halo-shadow's policy is. Each empty key of shadow.policy follows the gateway's. */}}
{{- define "halo.shadow.policy" -}}
  {{- $policy := merge (dict) (default dict .shadow.policy) .proxy.policy -}}
  {{- $isSynced := eq $policy.source "gitSync" -}}
source: {{ quote $policy.source }}
isSynced: {{ $isSynced }}
isOurs: {{ not (or $isSynced $policy.existingConfigMap) }}
configMap: {{ default (print .names.shadow "-policy") $policy.existingConfigMap | quote }}
key: {{ quote $policy.key }}
path: {{ $isSynced | ternary (print "/policy/current/" $policy.gitSyncPath) (print "/policy/" $policy.key) | clean | quote }}
{{- end -}}

{{/* halo-shadow refuses {}, the default of the chart halos. A policy with only a name means the same. */}}
{{- define "halo.shadow.snapshot" -}}
  {{- $snapshot := include "halo.text" .proxy.policy.snapshot -}}
  {{- has (trim $snapshot) (list "" "{}") | ternary `{"Name": "empty"}` $snapshot -}}
{{- end -}}

{{- define "halo.shadow.flags" -}}
  {{- $s := .shadow -}}
  {{- $host := include "halo.text" $s.listen | trimAll "[]" | default "0.0.0.0" -}}
listen: {{ printf (contains ":" $host | ternary "[%s]:%d" "%s:%d") $host (int $s.port) | quote }}
metrics-listen: {{ regexReplaceAll "^:" (include "halo.text" $s.metricsListen) "0.0.0.0:" | quote }}
policy: {{ (include "halo.shadow.policy" . | fromYaml).path | quote }}
retention: {{ toJson $s.retention }}
queue: {{ toJson $s.queue }}
workers: {{ toJson $s.workers }}
budget-usd: {{ toJson $s.budgetUSD }}
price-in: {{ toJson $s.priceIn }}
price-out: {{ toJson $s.priceOut }}
{{- if $s.upstreamHeaders.existingSecret }}
upstream-headers: {{ print "/etc/halo-shadow/headers/" $s.upstreamHeaders.key | quote }}
{{- end }}
{{- if $s.pairKey.existingSecret }}
pair-key-file: {{ print "/etc/halo-shadow/pairkey/" $s.pairKey.key | quote }}
{{- end }}
{{- if $s.database.existingSecret }}
database-url-file: /etc/halo-shadow/db/url
budget-scope: {{ toJson $s.database.budgetScope }}
auto-migrate: {{ not (empty $s.database.autoMigrate) }}
database-insecure-tls: {{ not (empty $s.database.insecureTLS) }}
{{- else }}
out: /data/pairs.jsonl
{{- end }}
{{- end -}}
