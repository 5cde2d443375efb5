{{/*
Finds the outgoing calls that the values configure and that no network policy allows. A template
cannot resolve a host, so it goes by ports.
*/}}

{{/* (list ADDRESS DEFAULT_PORT) is the port of a URL or a host, and empty for one inside the pod. */}}
{{- define "halo.egress.port" -}}
  {{- $address := include "halo.text" (first .) | trim | lower -}}
  {{- $scheme := regexFind `^[a-z+]+://` $address | trimSuffix "://" -}}
  {{- $host := regexReplaceAll `^([a-z+]+://)?([^/@]*@)?` $address "" | regexFind `^[^/?#]*` -}}
  {{- $usual := dict "http" 80 "https" 443 "ssh" 22 "git+ssh" 22 "git" 9418 -}}
  {{- if and $host (not (regexMatch `^(localhost|127\.[0-9.]+|\[::1\])(:[0-9]*)?$` $host)) -}}
    {{- coalesce (regexFind `:[0-9]+$` $host | trimPrefix ":") (get $usual $scheme) (last .) -}}
  {{- end -}}
{{- end -}}

{{/* The port of the policy's repository. The chart's own placeholder has none. */}}
{{- define "halo.egress.gitPort" -}}
  {{- $repo := include "halo.text" ((.given.policy).gitSync).repo -}}
  {{- include "halo.egress.port" (list (regexReplaceAll `^([^/:]+):/?[^/].*$` $repo "ssh://${1}") 443) -}}
{{- end -}}

{{/* Lists [KEY, PORT, KEY_OF_CONTROLLER_EGRESS] for each call of the server. */}}
{{- define "halo.egress.serverCalls" -}}
  {{- $s := .server -}}{{- $c := $s.controller -}}{{- $portal := default dict $s.portal -}}
- [policy.gitSync.repo, "{{ include "halo.egress.gitPort" . }}", git]
- [server.portal.registry, "{{ include "halo.egress.port" (list $portal.registry (empty $portal.registryPlainHTTP | ternary 443 80)) }}", ""]
{{- if and .hasClone $c.policyRepo.ghToken.existingSecret }}
- [server.controller.policyRepo.ghToken, 443, git]
{{- end }}
{{- if and .hasClone .halo.forge.existingSecret }}
- [halo.forge, "{{ include "halo.egress.port" (list .halo.forge.url 443) }}", git]
{{- end }}
{{- if $s.oidcClientSecret.existingSecret }}
- [server.oidcClientSecret, 443, ""]
{{- end }}
{{- if and .halo.mirror.existingSecret (not .networkPolicy.databaseEgress.to) (not .database.postgresql.enabled) }}
- [halo.mirror, 5432, ""]
{{- end }}
{{- range $index, $sink := (($s.audit).export).sinks }}
- ["server.audit.export.sinks[{{ $index }}]", "{{ include "halo.egress.port" (list (default $sink.address $sink.url) 6514) }}", ""]
{{- end }}
{{- if $c.enabled }}
- [server.controller.clickhouse.url, "{{ include "halo.egress.port" (list $c.clickhouse.url 8123) }}", clickhouse]
{{- end }}
{{- if include "halo.server.notifies" . }}
  {{- range $name := list "slack" "webhook" }}
    {{- if (default dict (get $c.notify $name)).existingSecret }}
- [server.controller.notify.{{ $name }}, 443, webhook]
    {{- end }}
  {{- end }}
{{- end }}
{{- if and (dig "jwt" "enabled" true .file.server) (not .config.existingConfigMap) }}
  {{- range $index, $issuer := (.file.server.jwt).configs }}
    {{- if not $issuer.jwk_cert_file }}
- ["config.server.jwt.configs[{{ $index }}]", "{{ include "halo.egress.port" (list (default $issuer.issuer_url $issuer.jwk_cert_url) 443) }}", ""]
    {{- end }}
  {{- end }}
{{- end }}
{{- if .monitoring.tracing.enabled }}
- [monitoring.tracing.otlpEndpoint, "{{ include "halo.egress.port" (list (include "halo.tracing.endpoint" .monitoring.tracing) 4318) }}", ""]
{{- end }}
{{- end -}}

{{/*
(list RULES PORT) is not empty if one of these egress rules may allow the port. A rule that selects
pods has their port, which need not be the port of their Service.
*/}}
{{- define "halo.egress.allows" -}}
  {{- $port := last . | int -}}
  {{- range first . -}}
    {{- if not .ports -}}true{{- end -}}
    {{- range .to -}}{{- if not .ipBlock -}}true{{- end -}}{{- end -}}
    {{- range .ports -}}
      {{- $covers := and (le (int .port) $port) (ge (default .port .endPort | int) $port) -}}
      {{- if and (eq (default "TCP" .protocol) "TCP") (or $covers (eq (int .port) 0)) -}}true{{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{/*
It is refuse, warn or empty. The default only warns: the chart cannot see what else allows a call,
and under `helm template` it cannot tell a running installation from a new one.
*/}}
{{- define "halo.egress.mode" -}}
  {{- if and .networkPolicy.enabled .halo.checkEgress -}}
    {{- if ne (toString .halo.checkEgress) "auto" -}}refuse{{- else -}}warn{{- end -}}
  {{- end -}}
{{- end -}}

{{- define "halo.refusals.egress" -}}
  {{- $h := . -}}{{- $rules := default dict .networkPolicy.egress -}}
  {{- $otherwise := "or set halo.checkEgress to false if something else allows it" -}}
  {{- range empty .server.enabled | ternary list (include "halo.egress.serverCalls" . | fromYamlArray) }}
    {{- $port := index . 1 | int -}}{{- $own := last . -}}
    {{- $isAllowed := or (not $port) (include "halo.egress.allows" (list $rules.server $port)) -}}
    {{- range $name, $target := include "halo.network.controllerTargets" $h | fromJson -}}
      {{- $hasPort := or (not $target.ports) (has (toString $port) (toStrings $target.ports)) -}}
      {{- $isAllowed = or $isAllowed (and $target.to (or (eq $name $own) $hasPort)) -}}
    {{- end }}
    {{- if not $isAllowed }}
the network policies would block the calls of {{ first . }} (port {{ $port }}): add a rule to networkPolicy.egress.server, {{ $otherwise }}
    {{- end }}
  {{- end }}
  {{- range .runners }}
    {{- $isService := or .values.usesService (and $h.server.enabled (regexMatch (printf `^https?://%s[.:/]` $h.names.service) (print .values.url "/"))) }}
    {{- $port := include "halo.egress.port" (list .values.url 443) }}
    {{- if and (not $isService) $port (not (include "halo.egress.allows" (list .values.egress $port))) }}
the network policies would block the calls of halo.runners.{{ .key }}.url (port {{ $port }}): add a rule to its egress, {{ $otherwise }}
    {{- end }}
  {{- end }}
  {{- if .shadow.enabled }}
    {{- $port := and (include "halo.shadow.policy" . | fromYaml).isSynced (include "halo.egress.gitPort" .) }}
    {{- if not $rules.shadow }}
the network policies would block the calls of halo-shadow to its models: add a rule to networkPolicy.egress.shadow, {{ $otherwise }}
    {{- else if and $port (not (include "halo.egress.allows" (list $rules.shadow $port))) }}
the network policies would block the calls of policy.gitSync.repo (port {{ $port }}): add a rule to networkPolicy.egress.shadow, {{ $otherwise }}
    {{- end }}
  {{- end }}
{{- end -}}
