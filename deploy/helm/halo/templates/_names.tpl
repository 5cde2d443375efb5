{{/*
The names that the old chart gave, so that an upgrade changes objects in place. The chart halos never
read nameOverride, and a selector cannot change.
*/}}
{{- define "halo.names" -}}
  {{- $app := .isHyperfleet | ternary (default "hyperfleet-api" .nameOverride) "halos" | toString -}}
  {{- $full := contains $app .release.name | ternary .release.name (print .release.name "-" $app) -}}
  {{- $full = include "halo.shorten" (default $full .fullnameOverride) -}}
  {{- $app = include "halo.shorten" $app -}}
  {{- $server := include "halo.shorten" (print $full "-server") -}}
  {{- $account := and .isHyperfleet (not .serviceAccount.create) | ternary "default" $full -}}
app: {{ quote $app }}
full: {{ quote $full }}
account: {{ default $account .serviceAccount.name | quote }}
component: {{ .isHyperfleet | ternary "api" "server" }}
container: {{ .isHyperfleet | ternary "hyperfleet-api" "halo-server" }}
server: {{ .isHyperfleet | ternary $full $server | quote }}
service: {{ .isHyperfleet | ternary $app $server | quote }}
config: {{ print $full "-config" | quote }}
configVolume: {{ .isHyperfleet | ternary "config" "halo-config" }}
control: {{ quote $server }}
schema: {{ print $full "-validation-schema" | quote }}
shadow: {{ include "halo.shorten" (print $full "-halo-shadow") | quote }}
migrate: {{ include "halo.shorten" (print $full "-migrate") | quote }}
installed: {{ print $full "-installed" | quote }}
ignoresHooks: {{ print $full "-ignores-hooks" | quote }}
proxy: {{ include "halo.shorten" (print $full "-proxy") | quote }}
otel: {{ include "halo.shorten" (print $full "-otel") | quote }}
postgres: {{ print $full "-postgresql" | quote }}
postgresSecret: {{ print $full "-db-secrets" | quote }}
{{- end -}}

{{- define "halo.shorten" -}}{{ toString . | trunc 63 | trimSuffix "-" }}{{- end -}}

{{/* (list SETTINGS COMPONENT). An empty component selects all pods of the release. */}}
{{- define "halo.selector" -}}
app.kubernetes.io/name: {{ quote (first .).names.app }}
app.kubernetes.io/instance: {{ quote (first .).release.name }}
{{- with last . }}
app.kubernetes.io/component: {{ . }}
{{- end }}
{{- end -}}

{{/* (list SETTINGS NAME COMPONENT [MORE]). MORE may have labels, annotations and a namespace. */}}
{{- define "halo.metadata" -}}
  {{- $h := first . -}}
  {{- $more := append . dict | rest | rest | rest | first -}}
  {{- $own := dict "helm.sh/chart" $h.release.chart "app.kubernetes.io/version" $h.release.appVersion
        "app.kubernetes.io/managed-by" $h.release.service -}}
  {{- $selector := include "halo.selector" (list $h (index . 2)) | fromYaml -}}
metadata:
  name: {{ index . 1 | quote }}
  namespace: {{ default $h.release.namespace $more.namespace | quote }}
  labels: {{- merge $selector (default dict $more.labels) (default dict $h.labels) $own | toYaml | nindent 4 }}
  {{- with $more.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end -}}

{{/* (list SETTINGS IMAGE) */}}
{{- define "halo.image" -}}
  {{- $h := first . -}}{{- $image := last . -}}
  {{- $name := list (default $image.registry $h.global.imageRegistry) $image.repository | compact | join "/" -}}
  {{- $tag := include "halo.text" (default $h.release.appVersion $image.tag) -}}
image: {{ empty $image.digest | ternary (print $name ":" $tag) (print $name "@" $image.digest) | quote }}
imagePullPolicy: {{ quote $h.image.pullPolicy }}
{{- end -}}
