{{/*
The settings in force, as JSON. Every template starts from them, and the other helpers take them as
`$h` or as their dot. They are the user's values over the defaults, and these derived keys:

  compat, isHyperfleet     halos or hyperfleet
  release, names           the release, and the names of its objects
  given                    the user's values alone, with synonyms resolved
  store                    what keeps the data: url, parts (host, user and so on), volume or memory
  hasDatabase              whether that is url or parts
  partsSecret              the Secret with those parts, if there is one
  usesOwnPostgres          whether that Secret is the one of the chart's own Postgres
  migratesInPod            whether an init container migrates
  autoMigrates             whether the server migrates at its start
  hasPolicy, hasClone      whether the server has a synced policy, and a clone for pull requests
  importsHalos             whether an init container imports the files of Halos' server
  scripts                  the files of scripts/, by name
  file, ignored            config.yaml, and the keys of `config` that it leaves out
  runners                  the runners of halo.runners, by their component
  auditKeyFile             the file that server.auditSigning.keyURI names
  unusable, replaced       what becomes of some keys of Halos; see halo.adoptHalos
*/}}
{{- define "halo.settings" -}}
  {{- $given := toJson .Values | fromJson -}}
  {{- $compat := include "halo.compat" $given -}}
  {{- $h := .Files.Get "defaults/common.yaml" | fromYaml -}}
  {{- range list "own" $compat ($given.halo).platform | compact -}}
    {{- include "halo.overlay" (list $h (printf "defaults/%s.yaml" . | $.Files.Get | fromYaml)) -}}
  {{- end -}}
  {{- include "halo.resolveSynonyms" (list $given (.Files.Get "defaults/synonyms.yaml" | fromYaml).pairs) -}}
  {{- include "halo.yieldDefaults" (list $h $given .Values) -}}
  {{- include "halo.overlay" (list $h (deepCopy $given)) -}}
  {{- $_ := set $h "given" $given -}}
  {{- $_ = set $h "compat" $compat -}}
  {{- $_ = set $h "isHyperfleet" (eq $compat "hyperfleet") -}}
  {{- $_ = set $h "release" (dict "name" .Release.Name "namespace" .Release.Namespace
        "service" .Release.Service "chart" (printf "%s-%s" .Chart.Name .Chart.Version)
        "appVersion" .Chart.AppVersion "isInstall" .Release.IsInstall) -}}
  {{- $_ = set $h "names" (include "halo.names" $h | fromYaml) -}}
  {{- $_ = set $h "scripts" ((.Files.Glob "scripts/*").AsConfig | fromYaml) -}}
  {{- include "halo.deriveStore" $h -}}
  {{- include "halo.deriveFile" (list $h (.Files.Get "defaults/config-keys.yaml" | fromYaml)) -}}
  {{- include "halo.deriveRunners" (list $h (.Files.Get "defaults/runner.yaml" | fromYaml)) -}}
  {{- $controller := $h.server.controller -}}
  {{- $_ = set $h "hasPolicy" (not (empty $h.policy.gitSync.repo)) -}}
  {{- $_ = set $h "hasClone" (or $h.server.proposals.enabled (and $controller.enabled $controller.policyRepo.enabled)) -}}
  {{- include "halo.adoptHalos" (list $h (.Files.Get "defaults/halos-durations.yaml" | fromYaml)) -}}
  {{- toJson $h -}}
{{- end -}}

{{- define "halo.compat" -}}
  {{- $theirs := compact (values (pick . "config" "ports" "database" "replicaCount" "validationSchema")) -}}
  {{- $others := compact (values (pick . "server" "policy" "shadow")) -}}
  {{- if ne (default "auto" .compat) "auto" -}}
    {{- .compat -}}
  {{- else if or (.image).repository (and (or $theirs (hasKey . "replicaCount")) (not $others)) -}}
    hyperfleet
  {{- else -}}
    halos
  {{- end -}}
{{- end -}}

{{/* (list INTO FROM) merges as Helm merges values: maps by key, and null removes a key. */}}
{{- define "halo.overlay" -}}
  {{- $into := first . -}}
  {{- range $key, $value := last . -}}
    {{- if kindIs "invalid" $value -}}
      {{- $_ := unset $into $key -}}
    {{- else if kindIs "map" $value -}}
      {{- if not (kindIs "map" (get $into $key)) -}}{{- $_ := set $into $key dict -}}{{- end -}}
      {{- include "halo.overlay" (list (get $into $key) $value) -}}
    {{- else -}}
      {{- $_ := set $into $key $value -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{/* (list VALUES PAIRS) copies the second key of each pair to the first. */}}
{{- define "halo.resolveSynonyms" -}}
  {{- $values := first . -}}
  {{- range $pair := last . -}}
    {{- $from := dict -}}
    {{- include "halo.locate" (list $values (last $pair) $from) -}}
    {{- if hasKey $from.map $from.key -}}
      {{- $to := dict -}}
      {{- include "halo.locate" (list $values (first $pair) $to) -}}
      {{- include "halo.unite" (list $to.map $to.key (index $from.map $from.key) (first $pair) (last $pair)) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{/* (list TREE PATH RESULT) sets `map` and `key` of the result, and makes the maps on the way. */}}
{{- define "halo.locate" -}}
  {{- $map := first . -}}
  {{- $path := splitList "." (index . 1) -}}
  {{- range initial $path -}}
    {{- if not (kindIs "map" (get $map .)) -}}{{- $_ := set $map . dict -}}{{- end -}}
    {{- $map = get $map . -}}
  {{- end -}}
  {{- $_ := set (last .) "map" $map -}}
  {{- $_ = set (last .) "key" (last $path) -}}
{{- end -}}

{{/* (list MAP KEY VALUE NAME OTHER_NAME) adds a value, or fails if the map has a different one. */}}
{{- define "halo.unite" -}}
  {{- $map := index . 0 -}}{{- $key := index . 1 -}}{{- $value := index . 2 -}}
  {{- $name := index . 3 -}}{{- $other := index . 4 -}}
  {{- $present := index $map $key -}}
  {{- $blanks := list "null" `""` "[]" "{}" -}}
  {{- if and (kindIs "map" $value) (kindIs "map" $present) -}}
    {{- range $member, $its := $value -}}
      {{- include "halo.unite" (list $present $member $its (print $name "." $member) (print $other "." $member)) -}}
    {{- end -}}
  {{- else if has (toJson $present) $blanks -}}
    {{- $_ := set $map $key $value -}}
  {{- else if not (has (toJson $value) (append $blanks (toJson $present))) -}}
    {{- fail (printf "%s and %s mean the same but differ; set only one of them" $name $other) -}}
  {{- end -}}
{{- end -}}

{{/* (list DEFAULTS GIVEN VALUES) removes the defaults that would override a key of the other chart. */}}
{{- define "halo.yieldDefaults" -}}
  {{- $defaults := first . -}}
  {{- if ((index . 1).server.database).existingSecret -}}
    {{- $_ := set $defaults.database.postgresql "enabled" false -}}
  {{- end -}}
  {{- /* Helm has merged these already, and has dropped those that the user set to null. */ -}}
  {{- if (((last .).halo).pooler).poolSize -}}
    {{- $_ := unset $defaults.halo.pooler "resources" -}}
  {{- end -}}
  {{- if hasKey (default dict ((last .).server).pdb) "maxUnavailable" -}}
    {{- $_ := unset $defaults.server.pdb "minAvailable" -}}
  {{- end -}}
{{- end -}}

{{- define "halo.deriveStore" -}}
  {{- $database := .database -}}
  {{- $hasParts := or $database.external.enabled $database.postgresql.enabled -}}
  {{- $store := "memory" -}}
  {{- if .server.database.existingSecret -}}{{- $store = "url" -}}
  {{- else if $hasParts -}}{{- $store = "parts" -}}
  {{- else if .server.persistence.enabled -}}{{- $store = "volume" -}}
  {{- else if or .isHyperfleet (.config.database).host -}}{{- $store = "parts" -}}
  {{- end -}}
  {{- $_ := set . "store" $store -}}
  {{- $_ = set . "hasDatabase" (has $store (list "url" "parts")) -}}
  {{- if and (eq $store "parts") $hasParts -}}
    {{- $_ = set . "partsSecret" (empty $database.external.enabled | ternary .names.postgresSecret $database.external.secretName) -}}
  {{- end -}}
  {{- $_ = set . "migratesInPod" (and (not .server.database.migrateJob.enabled)
        (or $hasParts (and .isHyperfleet (eq $store "url")))) -}}
  {{- $_ = set . "usesOwnPostgres" (and (eq $store "parts") $hasParts (not $database.external.enabled)) -}}
  {{- /* With parts and without a Secret, nothing else would migrate. */ -}}
  {{- $isAlone := and (eq $store "parts") (not .migratesInPod) (not .server.database.migrateJob.enabled) -}}
  {{- $_ = set . "autoMigrates" (or $isAlone (not (empty .server.database.autoMigrate))) -}}
  {{- if eq $store "volume" -}}
    {{- $_ = set . "importsHalos" (or .halo.importHalosData (include "halo.replacesHalos" .)) -}}
  {{- end -}}
{{- end -}}

{{/*
Not empty if Helm can look at the cluster, which it cannot in `helm template`. Helm keeps its
releases in Secrets, so it may list those.
*/}}
{{- define "halo.seesCluster" -}}
  {{- if lookup "v1" "Secret" .release.namespace "" -}}true{{- end -}}
{{- end -}}

{{/* Not empty if the cluster runs Halos' own server under our name, or an import of its files. */}}
{{- define "halo.replacesHalos" -}}
  {{- with lookup "apps/v1" "Deployment" .release.namespace .names.server -}}
    {{- if hasPrefix "halos-" (dig "metadata" "labels" "helm.sh/chart" "" .) -}}true{{- end -}}
    {{- range .spec.template.spec.initContainers -}}
      {{- if eq .name "import-halos" -}}true{{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
