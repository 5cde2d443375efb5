{{/* (list SETTINGS KNOWN_KEYS) sets `file` and `ignored`. */}}
{{- define "halo.deriveFile" -}}
  {{- $h := first . -}}
  {{- $file := deepCopy (omit $h.config "existingConfigMap") -}}
  {{- $_ := set $h "ignored" list -}}
  {{- include "halo.prune" (list $h $file (last .) "config") -}}
  {{- include "halo.addListener" (list $file "server" $h.server.port) -}}
  {{- if $h.server.metrics.enabled -}}
    {{- include "halo.addListener" (list $file "metrics" $h.server.metrics.port) -}}
  {{- end -}}
  {{- with $h.ports.health -}}{{- include "halo.addListener" (list $file "health" .) -}}{{- end -}}
  {{- if $h.validationSchema.enabled -}}
    {{- $_ = set $file.server "openapi_schema_path" "/etc/hyperfleet/validation-schema/openapi.yaml" -}}
  {{- end -}}
  {{- /* Without this key the server would serve its stock kinds. */ -}}
  {{- $_ = set $file "entities" (default list $file.entities) -}}
  {{- $database := default dict $file.database -}}
  {{- if ne $h.store "parts" -}}
    {{- $database = omit $database "host" "port" "name" -}}
  {{- else if $h.database.postgresql.enabled -}}
    {{- $_ = set $database "host" $h.names.postgres -}}
  {{- else -}}
    {{- $_ = set $database "host" (default "localhost" $database.host) -}}
  {{- end -}}
  {{- $_ = set $file "database" $database -}}
  {{- $_ = set $h "file" $file -}}
{{- end -}}

{{/* (list FILE SECTION PORT) fills in the host and the port that a listener lacks. */}}
{{- define "halo.addListener" -}}
  {{- $section := default dict (get (first .) (index . 1)) -}}
  {{- $_ := set $section "host" (default "0.0.0.0" $section.host) -}}
  {{- $_ = set $section "port" (default (last .) $section.port) -}}
  {{- $_ = set (first .) (index . 1) $section -}}
{{- end -}}

{{/* (list SETTINGS MAP KNOWN PATH) moves the unknown keys of a map to the settings' `ignored`. */}}
{{- define "halo.prune" -}}
  {{- $h := index . 0 -}}{{- $map := index . 1 -}}{{- $known := index . 2 -}}{{- $path := index . 3 -}}
  {{- range $key, $value := $map -}}
    {{- $here := print $path "." $key -}}
    {{- $shape := get $known $key -}}
    {{- if not (hasKey $known $key) -}}
      {{- include "halo.push" (list $h "ignored" $here) -}}
      {{- $_ := unset $map $key -}}
    {{- else if kindIs "invalid" $value -}}
      {{- $_ := unset $map $key -}}
    {{- else if and (kindIs "map" $shape) (kindIs "map" $value) -}}
      {{- include "halo.prune" (list $h $value $shape $here) -}}
    {{- else if and (kindIs "slice" $shape) (kindIs "slice" $value) -}}
      {{- range $value -}}{{- include "halo.prune" (list $h . (first $shape) (print $here "[]")) -}}{{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{/* Not empty if the chart's config.yaml serves resources without tokens. */}}
{{- define "halo.isOpen" -}}
  {{- if and .server.enabled (eq (toJson (.file.server.jwt).enabled) "false") .file.entities (not .config.existingConfigMap) -}}true{{- end -}}
{{- end -}}

{{- define "halo.portal" -}}
  {{- $portal := deepCopy (default dict .server.portal) -}}
  {{- if .server.sessionKey.existingSecret -}}
    {{- $_ := set $portal "sessionKeyFile" "/secrets/session-key" -}}
  {{- end -}}
  {{- if .server.oidcClientSecret.existingSecret -}}
    {{- $_ := set $portal "oidcClientSecretFile" "/secrets/oidc-client-secret" -}}
  {{- end -}}
  {{- if .server.proposals.enabled -}}
    {{- $clone := include "halo.clone" . | fromYaml -}}
    {{- $_ := set $portal "policyRepoDir" $clone.directory -}}
    {{- $_ = set $portal "policySubdir" $clone.subdir -}}
    {{- $_ = set $portal "policyBase" $clone.base -}}
    {{- if .halo.forge.existingSecret -}}
      {{- $_ = merge $portal (dict "forge" .halo.forge.kind "forgeURL" .halo.forge.url "forgeTokenFile" "/secrets/forge-token") -}}
    {{- end -}}
  {{- end -}}
  {{- with $portal -}}{{- toPrettyJson . -}}{{- end -}}
{{- end -}}

{{/* The files of /etc/halos by name. */}}
{{- define "halo.controlFiles" -}}
  {{- $files := dict -}}
  {{- with include "halo.portal" . -}}{{- $_ := set $files "portal.json" . -}}{{- end -}}
  {{- with .server.audit -}}{{- $_ := set $files "audit.json" (toPrettyJson .) -}}{{- end -}}
  {{- if include "halo.clone.asksPassword" . -}}
    {{- $_ := set $files "askpass.sh" (get .scripts "askpass.sh") -}}
  {{- end -}}
  {{- with $files -}}{{- toYaml . -}}{{- end -}}
{{- end -}}
