{{/*
Not empty if this revision may create the store. Any other must refuse an empty database or volume,
which would lift every kill. Without a cluster, Helm calls each rendering an installation, so there
the value decides, and the ConfigMaps of new-store.yaml tell the first one from the others.
*/}}
{{- define "halo.newStore.isAllowed" -}}
  {{- if or (eq (toString .halo.newStore) "false") .halo.expectStore -}}
  {{- else if not (include "halo.seesCluster" .) -}}
    {{- if eq (toString .halo.newStore) "true" -}}true{{- end -}}
  {{- else -}}
    {{- $server := lookup "apps/v1" "Deployment" .release.namespace .names.server -}}
    {{- if regexMatch "^(halos|hyperfleet-api)-" (dig "metadata" "labels" "helm.sh/chart" "" $server) -}}true
    {{- else if and .release.isInstall (not $server) -}}true
    {{- else if not (dig "status" "readyReplicas" 0 $server) -}}{{- include "halo.newStore.isUnfinished" . -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{/* Not empty if an earlier revision's job was to create the store, and has not succeeded. */}}
{{- define "halo.newStore.isUnfinished" -}}
  {{- $isUnfinished := false -}}
  {{- range (lookup "batch/v1" "Job" .release.namespace "").items -}}
    {{- if and (eq (dig "metadata" "labels" "app.kubernetes.io/instance" "" .) $.release.name)
          (has (dig "metadata" "labels" "app.kubernetes.io/component" "" .) (list "new-store" "migrate"))
          (contains "--new-store" (toJson .spec)) (not (dig "status" "succeeded" 0 .)) -}}
      {{- $isUnfinished = true -}}
    {{- end -}}
  {{- end -}}
  {{- if $isUnfinished -}}true{{- end -}}
{{- end -}}

{{/*
What creates the store in this revision: the job `migrate`, the job `new-store`, the server's `pod`
if no other one can mount its volume, or nothing.
*/}}
{{- define "halo.newStore.creator" -}}
  {{- if and .server.enabled (include "halo.newStore.isAllowed" .) -}}
    {{- if .server.database.migrateJob.enabled -}}migrate
    {{- else if eq .store "volume" -}}
      {{- has "ReadWriteOncePod" (default list .server.persistence.accessModes) | ternary "pod" "new-store" -}}
    {{- else if or .migratesInPod (and .hasDatabase .autoMigrates) -}}new-store
    {{- end -}}
  {{- end -}}
{{- end -}}

{{/*
Not empty if the server must be told not to create a store, as it does without a signing key. The
chart cannot create one in a place that only the server's own arguments name.
*/}}
{{- define "halo.newStore.forbidsServer" -}}
  {{- $isElsewhere := or (include "halo.isPassed" (list .server "data-dir"))
        (regexMatch `"--?(db-(host|port|name)|database-url-file)\b` (toJson .server.args)) -}}
  {{- if and (or (eq .store "volume") (and .hasDatabase .autoMigrates)) (not $isElsewhere) -}}true{{- end -}}
{{- end -}}

{{/* (list SETTINGS MARK) gives the variables of new-store.sh. */}}
{{- define "halo.newStore.env" -}}
  {{- range $variable, $map := dict "IS_INSTALLED" (last .) "IGNORES_HOOKS" (first .).names.ignoresHooks }}
- {name: {{ $variable }}, valueFrom: {configMapKeyRef: {name: {{ quote $map }}, key: mark, optional: true}}}
  {{- end }}
{{- end -}}

{{/* (list SETTINGS MARK) */}}
{{- define "halo.newStore.container" -}}
  {{- $h := first . -}}
  {{- $variables := include "halo.newStore.env" . | fromYamlArray -}}
{{ include "halo.container" (list $h "new-store" $h.halo.image $h.server.resources) }}
  {{- include "halo.script" (list $h "new-store.sh" "skip") | nindent 2 }}
  {{- if eq $h.store "volume" }}
    - --data-dir=/data/halo
  env: {{- toYaml $variables | nindent 4 }}
  volumeMounts:
    - {name: data, mountPath: /data}
    - {name: tmp, mountPath: /tmp}
  {{- else }}
    {{- /* These may name the database. A migration refuses the server's other HALO_ variables. */}}
    {{- range empty $h.migratesInPod | ternary $h.server.extraEnv list }}
      {{- if or (not (hasPrefix "HALO_" .name)) (contains "DATABASE" .name) }}{{ $variables = append $variables . }}{{ end }}
    {{- end }}
    {{- include "halo.database.migrationSetup" (list $h (empty $h.usesOwnPostgres | ternary "" 200) $variables) }}
  {{- end }}
{{- end -}}

{{/*
(list SETTINGS MARK IS_NATIVE) gives the job's `initContainers`, `containers` and `volumes`. A server that
migrates may reach its database only through its sidecars. Native ones end with the job.
*/}}
{{- define "halo.newStore.contents" -}}
  {{- $h := first . -}}
  {{- $containers := include "halo.newStore.container" (initial .) | fromYamlArray -}}
  {{- $before := list -}}
  {{- if $h.importsHalos -}}{{- $before = include "halo.server.importContainer" (list $h "--check") | fromYamlArray -}}{{- end -}}
  {{- if $h.hasDatabase -}}
    {{- $before = default list $h.server.nativeSidecars -}}
    {{- range empty $h.migratesInPod | ternary $h.server.sidecars list -}}
      {{- if last $ -}}{{- $before = append $before (merge (dict "restartPolicy" "Always") .) -}}
      {{- else -}}{{- $containers = append $containers . -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
  {{- $mounted := dict -}}
  {{- range concat $before $containers -}}
    {{- range .volumeMounts -}}{{- $_ := set $mounted .name true -}}{{- end -}}
  {{- end -}}
  {{- $volumes := list -}}
  {{- range include "halo.server.volumes" $h | fromYamlArray -}}
    {{- if hasKey $mounted .name -}}{{- $volumes = append $volumes . -}}{{- end -}}
  {{- end -}}
  {{- dict "initContainers" $before "containers" $containers "volumes" $volumes | toYaml -}}
{{- end -}}
