{{/* The Secret and the key of the job's URL; empty if the job uses the parts of database.external. */}}
{{- define "halo.job.url" -}}
  {{- $sources := list -}}
  {{- range list .server.database.migrateJob .halo.directDatabase .server.database -}}
    {{- if .existingSecret -}}{{- $sources = append $sources (pick . "existingSecret" "key") -}}{{- end -}}
  {{- end -}}
  {{- first $sources | default dict | toYaml -}}
{{- end -}}

{{/* A hook runs before the chart's ConfigMap exists, so the job gets its settings as flags. */}}
{{- define "halo.job.flags" -}}
database-insecure-tls: {{ include "halo.database.isInsecure" . }}
grant-to: {{ toJson .halo.grantTo }}
new-store: {{ and (include "halo.seesCluster" .) (include "halo.newStore.isAllowed" .) }}
{{- if include "halo.job.url" . | fromYaml }}
database-url-file: /secrets/database-url
{{- else if .config.existingConfigMap }}
config: /etc/hyperfleet/config.yaml
{{- else }}
db-ssl-mode: {{ toJson (.file.database.ssl).mode }}
db-root-cert-file: {{ toJson (.file.database.ssl).root_cert_file }}
{{- end }}
{{- end -}}

{{/*
The job's `volumes` and `mounts`. It gets the user's too, which may hold the database's certificates
or a proxy's socket, but no claim: a running server may hold that.
*/}}
{{- define "halo.job.storage" -}}
  {{- $volumes := list (dict "name" "tmp" "emptyDir" dict) -}}
  {{- $mounts := list (dict "name" "tmp" "mountPath" "/tmp") -}}
  {{- $url := include "halo.job.url" . | fromYaml -}}
  {{- if $url -}}
    {{- $items := list (dict "key" $url.key "path" "database-url") -}}
    {{- $secret := dict "secretName" $url.existingSecret "items" $items "defaultMode" 0440 -}}
    {{- $volumes = append $volumes (dict "name" "halo-secrets" "secret" $secret) -}}
    {{- $mounts = append $mounts (dict "name" "halo-secrets" "mountPath" "/secrets" "readOnly" true) -}}
  {{- else if .config.existingConfigMap -}}
    {{- $volumes = append $volumes (dict "name" .names.configVolume "configMap" (dict "name" .config.existingConfigMap)) -}}
    {{- $mounts = append $mounts (dict "name" .names.configVolume "mountPath" "/etc/hyperfleet" "readOnly" true) -}}
  {{- end -}}
  {{- range $volume := .server.extraVolumes -}}
    {{- if not $volume.persistentVolumeClaim -}}
      {{- $volumes = append $volumes $volume -}}
      {{- range $.server.extraVolumeMounts -}}
        {{- if eq .name $volume.name -}}{{- $mounts = append $mounts . -}}{{- end -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
  {{- dict "volumes" $volumes "mounts" $mounts | toYaml -}}
{{- end -}}

{{/* (list WEIGHT DELETE_POLICY) */}}
{{- define "halo.job.hook" -}}
annotations:
  helm.sh/hook: pre-install,pre-upgrade
  helm.sh/hook-weight: {{ first . | quote }}
  helm.sh/hook-delete-policy: {{ last . }}
{{- end -}}
