{{/*
(list SETTINGS DEFAULTS) sets `runners`. Each is a part as halo.parts gives them, under the name of
its component. Its values have their defaults, and `url` is always set.
*/}}
{{- define "halo.deriveRunners" -}}
  {{- $h := first . -}}{{- $defaults := last . -}}
  {{- $scheme := eq (toString (dig "server" "tls" "enabled" false $h.file)) "true" | ternary "https" "http" -}}
  {{- $port := default $h.server.port $h.server.service.port | int -}}
  {{- $service := printf "%s://%s.%s.svc:%d" $scheme $h.names.service $h.release.namespace $port -}}
  {{- /* Only the family follows the server, whose own host may be a loopback address. */ -}}
  {{- $host := list $h.file.server.host ($h.file.health).host | toJson | contains "::" | ternary "[::]" "" -}}
  {{- $runners := dict -}}
  {{- range $key, $given := $h.halo.runners -}}
    {{- $values := deepCopy $defaults -}}
    {{- /* The overlay of all values has dropped the nulls, which here remove a default. */ -}}
    {{- include "halo.overlay" (list $values (deepCopy (get $h.given.halo.runners $key))) -}}
    {{- $_ := set $values "usesService" (empty $values.url) -}}
    {{- $_ = set $values "url" (default $service $values.url) -}}
    {{- $_ = set $values "adapter" (default $key $values.adapter) -}}
    {{- $_ = set $values "image" (default $h.halo.image $values.image) -}}
    {{- $_ = merge $values (dict "autoscaling" dict "persistence" dict "pdb" dict "service" dict) -}}
    {{- $component := print "runner-" $key -}}
    {{- $prefix := trunc (sub 62 (len $component) | int) $h.names.full | trimSuffix "-" -}}
    {{- $name := print $prefix "-" $component -}}
    {{- $_ = set $runners $component (dict "values" $values "key" $key "name" $name "service" $name
          "component" $component "host" $host "metricsPort" 9090) -}}
  {{- end -}}
  {{- $_ := set $h "runners" $runners -}}
{{- end -}}

{{/* (RUNNER'S VALUES) lists the sources of the files `token` and `ca.crt`. */}}
{{- define "halo.runner.files" -}}
{{- with .token.existingSecret }}
- secret: {name: {{ quote . }}, items: [{key: {{ quote $.token.key }}, path: token}]}
{{- end }}
{{- with .token.audience }}
- serviceAccountToken: {audience: {{ quote . }}, expirationSeconds: 3600, path: token}
{{- end }}
{{- range $source, $name := dict "secret" .ca.existingSecret "configMap" .ca.existingConfigMap }}
  {{- with $name }}
- {{ $source }}: {name: {{ quote . }}, items: [{key: {{ quote $.ca.key }}, path: ca.crt}]}
  {{- end }}
{{- end }}
{{- end -}}

{{/* (RUNNER) */}}
{{- define "halo.runner.flags" -}}
  {{- $r := .values -}}
kind: {{ quote $r.kind }}
listen: "{{ .host }}:{{ .metricsPort }}"
grace-period: {{ int $r.gracePeriodSeconds }}s
insecure-http: {{ hasPrefix "http://" $r.url }}
{{- if or $r.token.existingSecret $r.token.audience }}
token-file: /var/run/secrets/halo/token
{{- end }}
{{- if or $r.ca.existingSecret $r.ca.existingConfigMap }}
ca-file: /var/run/secrets/halo/ca.crt
{{- end }}
{{- end -}}

{{- define "halo.refusals.runners" -}}
  {{- $h := . -}}
  {{- $jwt := default dict .file.server.jwt -}}
  {{- range .runners }}
    {{- $r := .values -}}{{- $at := print "halo.runners." .key -}}
    {{- $isKnown := and $r.usesService (not $h.config.existingConfigMap) }}
    {{- if not (and $r.kind $r.command) }}
{{ $at }} needs kind and command
    {{- end }}
    {{- if and $r.usesService (not $h.server.enabled) }}
{{ $at }} needs url, because this release has no server
    {{- end }}
    {{- if and (hasPrefix "http://" $r.url) (not $r.insecureHTTP) }}
{{ $at }} would call the server in plain text: enable config.server.tls, or set its url to one with https://, or set its insecureHTTP to true if you trust the cluster's network
    {{- end }}
    {{- if and $r.token.existingSecret $r.token.audience }}
{{ $at }}.token.existingSecret and audience both name a token; set only one of them
    {{- else if and $isKnown (not $r.token.existingSecret) (not $r.token.audience) (ne (toJson $jwt.enabled) "false") }}
{{ $at }} needs a token: set token.existingSecret, or token.audience if the server trusts the cluster as an issuer
    {{- else if and $isKnown $r.token.audience (not $jwt.configs) }}
{{ $at }}.token.audience needs the cluster as an issuer in config.server.jwt.configs
    {{- end }}
    {{- if and $r.ca.existingSecret $r.ca.existingConfigMap }}
{{ $at }}.ca.existingSecret and existingConfigMap both name a certificate; set only one of them
    {{- end }}
    {{- if not $r.image.repository }}
{{ $at }}.image needs a repository
    {{- end }}
    {{- /* The pod's grace period, its probes and the check of the URL above rest on these. */}}
    {{- range $flag, $key := dict "--grace-period" "gracePeriodSeconds" "--server" "url" "--listen" "" }}
      {{- if regexMatch (printf `"%s[="]` $flag) (toJson $r.args) }}
{{ $at }}.args must not have {{ $flag }}{{ with $key }}: set {{ . }} instead{{ end }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end -}}
