{{/*
Not empty if this revision may create the store. Any other must refuse an empty database or volume,
which would lift every kill. Without a cluster, Helm calls each rendering an installation.
*/}}
{{- define "halo.newStore.isAllowed" -}}
  {{- if ne (toString .halo.newStore) "auto" -}}
    {{- if .halo.newStore -}}true{{- end -}}
  {{- else if not .halo.expectStore -}}
    {{- with lookup "apps/v1" "Deployment" .release.namespace .names.server -}}
      {{- if regexMatch "^(halos|hyperfleet-api)-" (dig "metadata" "labels" "helm.sh/chart" "" .) -}}true{{- end -}}
    {{- else -}}
      {{- if and .release.isInstall (include "halo.seesCluster" .) -}}true{{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{/*
Not empty if an init container creates the store. A server that migrates creates it too, unless it
has a signing key. That is left to the server if a sidecar may be the only way to the database.
*/}}
{{- define "halo.newStore.isInPod" -}}
  {{- $signs := pick (include "halo.server.secrets" . | fromYaml) "killswitch-key" "audit-signing-key" "workload-key" -}}
  {{- $forServer := and .hasDatabase .autoMigrates (or $signs (not .server.sidecars)) -}}
  {{- if and (or (eq .store "volume") .migratesInPod $forServer) (not .server.database.migrateJob.enabled) -}}
    {{- include "halo.newStore.isAllowed" . -}}
  {{- end -}}
{{- end -}}

{{- define "halo.newStore.container" -}}
  {{- $deadline := eq (toString .halo.newStore) "auto" | ternary (now | dateModify "1h" | unixEpoch) "" -}}
{{ include "halo.container" (list . "new-store" .halo.image .server.resources) }}
  {{- include "halo.script" (list . "new-store.sh" $deadline) | nindent 2 }}
  {{- if eq .store "volume" }}
    - --data-dir=/data/halo
  volumeMounts:
    - {name: data, mountPath: /data}
    - {name: tmp, mountPath: /tmp}
  {{- else }}
    {{- /* These may name the database. A migration refuses the server's other HALO_ variables. */}}
    {{- $variables := list }}
    {{- range empty .migratesInPod | ternary .server.extraEnv list }}
      {{- if or (not (hasPrefix "HALO_" .name)) (contains "DATABASE" .name) }}{{ $variables = append $variables . }}{{ end }}
    {{- end }}
    {{- include "halo.database.migrationSetup" (list . (empty .usesOwnPostgres | ternary "" 200) $variables) }}
  {{- end }}
{{- end -}}
