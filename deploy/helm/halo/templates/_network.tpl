{{/* (list DIRECTION PEERS PORTS) is one rule. A rule without peers would allow all, so there is none. */}}
{{- define "halo.network.rule" -}}
{{- if index . 1 }}
- {{ first . }}: {{- index . 1 | toYaml | nindent 4 }}
  {{- with last . }}
  ports:
    {{- range . }}
    - {protocol: TCP, port: {{ toJson . }}}
    {{- end }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* (list SETTINGS COMPONENT) is a list with one peer: those pods of the release. */}}
{{- define "halo.network.pods" -}}
- podSelector:
    matchLabels: {{- include "halo.selector" . | nindent 6 }}
{{- end -}}

{{- define "halo.network.dns" }}
- to:
    - namespaceSelector:
        matchLabels: {{- default dict .networkPolicy.dnsNamespaceSelector | toYaml | nindent 10 }}
    {{- range .networkPolicy.dnsCIDRs }}
    - ipBlock: {cidr: {{ quote . }}}
    {{- end }}
  ports:
    {{- /* A rule without ports would allow all. */}}
    {{- range default (list 53) .networkPolicy.dnsPorts }}
    - {protocol: UDP, port: {{ toJson . }}}
    - {protocol: TCP, port: {{ toJson . }}}
    {{- end }}
{{- end -}}

{{- define "halo.network.database" -}}
  {{- include "halo.network.rule" (list "to" .networkPolicy.databaseEgress.to .networkPolicy.databaseEgress.ports) -}}
{{- end -}}

{{/* (list SETTINGS KEY PART). A gateway that an upgrade has kept still needs its way in. */}}
{{- define "halo.network.ingress" -}}
  {{- $h := first . -}}{{- $key := index . 1 -}}{{- $part := last . -}}
  {{- $clients := default list (get $h.networkPolicy.ingressFrom $key) -}}
  {{- if and $h.proxy.enabled (or (eq $key "shadow") $h.proxy.killSwitch.enabled) -}}
    {{- $clients = concat $clients (include "halo.network.pods" (list $h "proxy") | fromYamlArray) -}}
  {{- end -}}
  {{- range eq $key "server" | ternary $h.runners dict -}}
    {{- $clients = concat $clients (include "halo.network.pods" (list $h .component) | fromYamlArray) -}}
  {{- end -}}
  {{- with $part.values.port -}}
    {{- include "halo.network.rule" (list "from" $clients (list (int .))) -}}
  {{- end -}}
  {{- with $part.metricsPort -}}
    {{- include "halo.network.rule" (list "from" $h.networkPolicy.metricsFrom (list (int .))) -}}
  {{- end -}}
{{- end -}}

{{/* (list SETTINGS KEY) */}}
{{- define "halo.network.egress" -}}
  {{- $h := first . -}}
  {{- if eq (last .) "server" -}}
    {{- include "halo.network.serverEgress" $h -}}
  {{- else if hasKey $h.runners (last .) -}}
    {{- include "halo.network.runnerEgress" (list $h (get $h.runners (last .))) -}}
  {{- else if $h.shadow.database.existingSecret -}}
    {{- include "halo.network.database" $h -}}
  {{- end -}}
  {{- with get $h.networkPolicy.egress (last .) }}
{{ toYaml . }}
  {{- end -}}
{{- end -}}

{{/* (list SETTINGS RUNNER) */}}
{{- define "halo.network.runnerEgress" -}}
  {{- $h := first . -}}
  {{- if $h.server.enabled -}}
    {{- $servers := include "halo.network.pods" (list $h $h.names.component) | fromYamlArray -}}
    {{- include "halo.network.rule" (list "to" $servers (list (int $h.server.port))) -}}
  {{- end -}}
  {{- with (last .).values.egress }}
{{ toYaml . }}
  {{- end -}}
{{- end -}}

{{- define "halo.network.serverEgress" -}}
  {{- if or .hasDatabase .halo.mirror.existingSecret -}}{{- include "halo.network.database" . -}}{{- end -}}
  {{- if .database.postgresql.enabled -}}
    {{- $postgres := include "halo.network.pods" (list . "postgresql") | fromYamlArray -}}
    {{- include "halo.network.rule" (list "to" $postgres (list .database.postgresql.port)) -}}
  {{- end -}}
  {{- range include "halo.network.controllerTargets" . | fromJson -}}
    {{- include "halo.network.rule" (list "to" .to .ports) -}}
  {{- end -}}
{{- end -}}

{{/* The entries of networkPolicy.controllerEgress that apply, as JSON. */}}
{{- define "halo.network.controllerTargets" -}}
  {{- $targets := default dict .networkPolicy.controllerEgress -}}
  {{- if .server.controller.enabled -}}{{- toJson $targets -}}
  {{- else -}}{{- empty .hasClone | ternary dict (pick $targets "git") | toJson -}}
  {{- end -}}
{{- end -}}

{{/*
(list SETTINGS NAME COMPONENT INGRESS EGRESS MORE_METADATA) denies all that its rules do not allow.
Without networkPolicy.enabled, it leaves outgoing traffic alone.
*/}}
{{- define "halo.network.policy" -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "halo.metadata" (list (first .) (index . 1) (index . 2) (last .)) }}
spec:
  podSelector:
    matchLabels: {{- include "halo.selector" (list (first .) (index . 2)) | nindent 6 }}
  policyTypes: [Ingress{{ if (first .).networkPolicy.enabled }}, Egress{{ end }}]
  {{- with index . 3 | trim }}
  ingress: {{- nindent 4 . }}
  {{- end }}
  {{- with index . 4 | trim }}
  egress: {{- nindent 4 . }}
  {{- end }}
{{- end -}}
