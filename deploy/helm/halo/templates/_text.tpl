{{/* A value as text. Go would print a large number with an exponent. */}}
{{- define "halo.text" -}}
  {{- if kindIs "string" . -}}{{ . }}{{- else if not (kindIs "invalid" .) -}}{{ toJson . }}{{- end -}}
{{- end -}}

{{/* A quoted argument or variable, in which Kubernetes expands no $(NAME). */}}
{{- define "halo.literal" -}}
  {{- $text := include "halo.text" . -}}
  {{- regexMatch `\$[$(]` $text | ternary (replace "$" "$$" $text) $text | quote -}}
{{- end -}}

{{/*
(list FLAGS USERS_ARGUMENTS) gives list items. FLAGS is a YAML map in which true is a switch, and
false, null and "" are left out. The user's arguments follow, and replace flags of the same name.
*/}}
{{- define "halo.arguments" -}}
  {{- $flags := first . | fromYaml -}}
  {{- with $flags.Error -}}{{- fail . -}}{{- end -}}
  {{- $synonyms := dict "token-file" "fleet-token-file" "leader-lease-ttl" "lease-ttl"
        "db-max-open-connections" "database-max-conns" "scim-token-file" "scim-token-sha256-file"
        "data-dir" "memory" "database-url-file" "memory" -}}
  {{- $users := list -}}
  {{- range last . -}}
    {{- /* Halos' programs take long flags with one dash too. */ -}}
    {{- $argument := regexReplaceAll `^-([a-z][a-z0-9-]+(=|$))` (include "halo.text" .) "--${1}" -}}
    {{- $name := regexFind `^--[^=]+` $argument | trimPrefix "--" -}}
    {{- $flags = omit $flags $name (get $synonyms $name) -}}
    {{- $users = append $users $argument -}}
  {{- end -}}
  {{- range $name, $value := $flags -}}
    {{- if eq (toJson $value) "true" }}
- --{{ $name }}
    {{- else if not (has (toJson $value) (list "false" "null" `""`)) }}
- {{ include "halo.literal" (printf "--%s=%s" $name (include "halo.text" $value)) }}
    {{- end -}}
  {{- end -}}
  {{- range $users }}
- {{ quote . }}
  {{- end -}}
{{- end -}}

{{/* (list OURS USERS) gives `env`. Helm 4 refuses a repeated name, so the user's variable replaces ours. */}}
{{- define "halo.env" -}}
  {{- $users := default list (last .) -}}
  {{- $taken := dict -}}
  {{- range $users -}}{{- $_ := set $taken .name true -}}{{- end -}}
  {{- $ours := list -}}
  {{- range first . | fromYamlArray -}}
    {{- if not (hasKey $taken .name) -}}{{- $ours = append $ours . -}}{{- end -}}
  {{- end -}}
  {{- with concat $ours $users -}}
env: {{- toYaml . | nindent 2 }}
  {{- end -}}
{{- end -}}

{{/* (list PART FLAG) is not empty if the user's args or extraEnv of this part give that flag. */}}
{{- define "halo.isPassed" -}}
  {{- $text := list (first .).args (first .).extraEnv | toJson | lower | replace "_" "-" -}}
  {{- if contains (last .) $text -}}true{{- end -}}
{{- end -}}

{{/* (list NAME SECRET KEY) */}}
{{- define "halo.secretVariable" -}}
- name: {{ first . }}
  valueFrom:
    secretKeyRef: {name: {{ index . 1 | quote }}, key: {{ last . | quote }}}
{{- end -}}

{{/* The whole seconds of a duration such as 1m30s; 0 for anything else. */}}
{{- define "halo.seconds" -}}
  {{- $start := toDate "2006-01-02" "2000-01-01" -}}
  {{- sub (dateModify (toString .) $start | unixEpoch) (unixEpoch $start) -}}
{{- end -}}

{{/* (list MAP KEY...) gives those keys that are not empty. */}}
{{- define "halo.fields" -}}
  {{- $found := dict -}}
  {{- range $key := rest . -}}
    {{- with get (first $) $key -}}{{- $_ := set $found $key . -}}{{- end -}}
  {{- end -}}
  {{- with $found -}}{{- toYaml . -}}{{- end -}}
{{- end -}}

{{/* (list MAP KEY ITEM) appends the item to the list that the map has under this key. */}}
{{- define "halo.push" -}}
  {{- $_ := set (first .) (index . 1) (append (get (first .) (index . 1)) (last .)) -}}
{{- end -}}

{{/* (list VALUE DURATION) is not empty if the value is that duration, however it is written. */}}
{{- define "halo.lasts" -}}
  {{- $text := include "halo.text" (first .) -}}
  {{- $isDuration := regexMatch `^(0|([0-9.]+[hms])+)$` $text -}}
  {{- if and $isDuration (eq (include "halo.seconds" $text) (include "halo.seconds" (last .))) -}}true{{- end -}}
{{- end -}}
