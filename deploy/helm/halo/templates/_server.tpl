{{/* It is not empty if the server uses the channels for notifications. */}}
{{- define "halo.server.notifies" -}}
  {{- if or .server.controller.enabled .halo.notifyEvents.slack .halo.notifyEvents.webhook }}true{{ end -}}
{{- end -}}

{{/* The files of /secrets by name, each with its `secret`, its `key` and the `flag` that names it. */}}
{{- define "halo.server.secrets" -}}
  {{- $s := .server -}}{{- $own := .halo -}}{{- $c := $s.controller -}}
  {{- $rows := list
        (list "fleet-token" $s.fleetToken "key" "fleet-token-file")
        (list "session-key" $s.sessionKey "key" "")
        (list "oidc-client-secret" $s.oidcClientSecret "key" "")
        (list "database-url" $s.database "key" "database-url-file")
        (list "killswitch-key" $s.killSwitch "signingKey" "killswitch-key-file")
        (list "gateway-token" $s.killSwitch "gatewayToken" "gateway-token-file")
        (list "admin-tokens" $own.adminTokens "key" "admin-token-file")
        (list "scim-tokens" $own.scimTokens "key" "scim-token-sha256-file")
        (list "audit-signing-key" $own.auditSigningKey "key" "audit-signing-key-file")
        (list "workload-key" $own.workloadKey "key" "workload-key-file")
        (list "forge-token" $own.forge "key" "")
        (list "saved-state" $own.recoverFrom "key" "recover-from")
        (list "mirror-url" $own.mirror "key" "mirror-url-file")
        (list "direct-database-url" $own.directDatabase "key" "direct-database-url-file") -}}
  {{- range list "killswitch" "posture" "budget" "directory" "dlp" "check" -}}
    {{- $rows = append $rows (list (print "gateway-" . "-token") $s.gatewayTokens . (print "gateway-" . "-token-file")) -}}
  {{- end -}}
  {{- if $c.enabled -}}
    {{- $rows = append $rows (list "clickhouse-password" $c.clickhouse "passwordKey" "clickhouse-password-file") -}}
  {{- end -}}
  {{- if include "halo.server.notifies" . -}}
    {{- $rows = concat $rows (list
          (list "notify-slack-url" $c.notify.slack "key" "notify-slack-url-file")
          (list "notify-webhook-url" $c.notify.webhook "urlKey" "notify-webhook-url-file")
          (list "notify-webhook-secret" $c.notify.webhook "secretKey" "notify-webhook-secret-file")) -}}
  {{- end -}}
  {{- range $rows -}}
    {{- $source := default dict (index . 1) -}}
    {{- $key := get $source (index . 2) -}}
    {{- if and $source.existingSecret $key }}
{{ first . }}: {{ dict "secret" $source.existingSecret "key" $key "flag" (last .) | toJson }}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{- define "halo.server.flags" -}}
  {{- $s := .server -}}
trusted-proxy-cidrs: {{ join "," $s.trustedProxyCIDRs | quote }}
verdicts-file: {{ toJson $s.verdictsPath }}
notify-slack-events: {{ join "," .halo.notifyEvents.slack | quote }}
notify-webhook-events: {{ join "," .halo.notifyEvents.webhook | quote }}
{{- with .halo.retention }}
retention-devices: {{ toJson .devices }}
retention-fleet-reports: {{ toJson .fleetReports }}
retention-requests: {{ toJson .requests }}
retention-audit: {{ toJson .audit }}
retention-interval: {{ toJson .interval }}
retention-retired-sinks: {{ join "," .retiredSinks | quote }}
{{- end }}
session-ttl: {{ toJson $s.session.ttl }}
session-idle-timeout: {{ toJson $s.session.idleTimeout }}
service-token-max-ttl: {{ toJson $s.serviceTokens.maxTTL }}
{{- if or .auditKeyFile .halo.auditSigningKey.existingSecret (include "halo.isPassed" (list $s "audit-signing-key-file")) (include "halo.isPassed" (list $s "audit-signing-key-uri")) }}
audit-checkpoint-interval: {{ toJson $s.auditSigning.checkpointInterval }}
{{- end }}
{{- with .auditKeyFile }}
audit-signing-key-file: {{ quote . }}
{{- end }}
{{- range $file, $source := include "halo.server.secrets" . | fromYaml }}
  {{- with $source.flag }}
{{ . }}: /secrets/{{ $file }}
  {{- end }}
{{- end }}
{{- if .hasPolicy }}
policy-dir: {{ print "/policy/current/" (include "halo.text" $s.policySubdir) | clean | quote }}
{{- end }}
{{- if include "halo.portal" . }}
portal-config: /etc/halos/portal.json
{{- end }}
{{- if or $s.ingress.enabled (and (not .isHyperfleet) (has $s.service.type (list "LoadBalancer" "NodePort"))) }}
metrics-on-main-listener: "false"
{{- end }}
{{- if $s.audit }}
audit-config: /etc/halos/audit.json
{{- end }}
{{ include "halo.server.storeFlags" . }}
expect-store: {{ toJson .halo.expectStore }}
accept-store: {{ toJson .halo.acceptStore }}
{{- if .halo.recoverFrom.existingClaim }}
recover-from: {{ print "/recovery/" .halo.recoverFrom.key | quote }}
{{- end }}
{{- if $s.controller.enabled }}
{{ include "halo.server.controllerFlags" . }}
{{- end }}
{{- end -}}

{{- define "halo.server.storeFlags" -}}
  {{- $database := .server.database -}}
{{- if eq .store "memory" -}}
memory: true
{{- else if eq .store "volume" -}}
# The root of a volume belongs to root, and the server wants a directory of its own.
data-dir: /data/halo
  {{- if .halo.mirror.existingSecret }}
database-insecure-tls: {{ include "halo.database.isInsecure" . }}
  {{- end }}
{{- else -}}
auto-migrate: {{ .autoMigrates }}
cache-dir: /cache/halo
database-insecure-tls: {{ include "halo.database.isInsecure" . }}
database-max-conns: {{ include "halo.database.maxConns" . }}
lease-ttl: {{ toJson $database.leaseTTL }}
  {{- if .halo.importHyperFleetData }}
hyperfleet-tables: import
  {{- end }}
  {{- if .halo.pooler.enabled }}
{{ include "halo.pooler.flags" . }}
  {{- end }}
{{- end }}
{{- end -}}

{{- define "halo.server.controllerFlags" -}}
  {{- $c := .server.controller -}}
controller: true
interval: {{ toJson $c.interval }}
clickhouse-url: {{ toJson $c.clickhouse.url }}
clickhouse-database: {{ toJson $c.clickhouse.database }}
{{- if $c.policyRepo.enabled }}
  {{- $clone := include "halo.clone" . | fromYaml }}
policy-repo-dir: {{ $clone.directory }}
policy-repo-subdir: {{ quote $clone.subdir }}
policy-repo-base: {{ quote $clone.base }}
  {{- if .halo.forge.existingSecret }}
forge: {{ toJson .halo.forge.kind }}
forge-url: {{ toJson .halo.forge.url }}
forge-token-file: /secrets/forge-token
  {{- end }}
{{- end }}
{{- end -}}

{{- define "halo.server.env" -}}
  {{- $clickhouse := .server.controller.clickhouse -}}
- {name: HYPERFLEET_CONFIG, value: /etc/hyperfleet/config.yaml}
{{- if include "halo.newStore.forbidsServer" . }}
- {name: HYPERFLEET_HALO_REQUIRE_STORE, value: "true"}
{{- end }}
{{- with .partsSecret }}{{ include "halo.database.envWithFiles" . }}{{ end }}
{{- if and .server.controller.enabled $clickhouse.existingSecret $clickhouse.userKey }}
{{ include "halo.secretVariable" (list "HALO_CLICKHOUSE_USER" $clickhouse.existingSecret $clickhouse.userKey) }}
{{- end }}
{{- if .hasClone }}
{{ include "halo.clone.env" . }}
{{- end }}
{{- if .monitoring.tracing.enabled }}
{{ include "halo.tracing.env" .monitoring.tracing }}
{{- else if .isHyperfleet }}
- {name: HYPERFLEET_TRACING_ENABLED, value: "false"}
{{- end }}
{{- end -}}

{{/* Halo exports over HTTP only, which collectors serve on 4318 beside gRPC on 4317. */}}
{{- define "halo.tracing.endpoint" -}}
  {{- $endpoint := include "halo.text" .otlpEndpoint -}}
  {{- if eq (toString .otlpProtocol) "grpc" -}}
    {{- $endpoint = regexReplaceAll `:4317/?$` $endpoint ":4318" -}}
  {{- end -}}
  {{- if and $endpoint (not (contains "://" $endpoint)) -}}http://{{- end -}}
  {{- $endpoint -}}
{{- end -}}

{{- define "halo.tracing.env" -}}
- {name: HYPERFLEET_TRACING_ENABLED, value: "true"}
- {name: OTEL_SERVICE_NAME, value: {{ include "halo.literal" .serviceName }}}
- {name: OTEL_EXPORTER_OTLP_ENDPOINT, value: {{ include "halo.tracing.endpoint" . | include "halo.literal" }}}
- {name: OTEL_EXPORTER_OTLP_PROTOCOL, value: http/protobuf}
- {name: OTEL_TRACES_SAMPLER, value: {{ include "halo.literal" .sampler }}}
- {name: OTEL_TRACES_SAMPLER_ARG, value: {{ include "halo.literal" .samplerArg }}}
- {name: OTEL_PROPAGATORS, value: {{ include "halo.literal" .propagators }}}
- {name: K8S_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
- {name: OTEL_RESOURCE_ATTRIBUTES, value: k8s.namespace.name=$(K8S_NAMESPACE)}
{{- end -}}

{{/* (list SETTINGS FLAG...) */}}
{{- define "halo.server.importContainer" -}}
  {{- $h := first . -}}
{{ include "halo.container" (list $h "import-halos" $h.halo.image $h.server.resources) }}
  {{- include "halo.script" (concat (list $h "import.sh" "/data" "/data/halo") (rest .)) | nindent 2 }}
  volumeMounts:
    - {name: data, mountPath: /data}
    - {name: tmp, mountPath: /tmp}
{{- end -}}

{{- define "halo.server.initContainers" -}}
{{- with .server.nativeSidecars }}
{{ toYaml . }}
{{- end }}
{{- if .halo.pooler.enabled }}
{{ include "halo.pooler.container" . }}
{{- end }}
{{- if .importsHalos }}
{{ include "halo.server.importContainer" (list .) }}
{{- end }}
{{- if eq (include "halo.newStore.creator" .) "pod" }}
{{ include "halo.newStore.container" (list . .names.installed) }}
{{- end }}
{{- if and .migratesInPod .database.postgresql.enabled }}
  {{- /* The image has no other client. A migration may run twice, and this one waits for 10 minutes. */}}
{{ include "halo.database.migration" (list . "wait-for-db" 200) }}
{{- end }}
{{- if .migratesInPod }}
{{ include "halo.database.migration" (list . "db-migrate" "") }}
{{- end }}
{{- if .hasPolicy }}
{{ include "halo.gitSync" (list . true) }}
{{- end }}
{{- if .hasClone }}
{{ include "halo.clone.container" . }}
{{- end }}
{{- end -}}

{{- define "halo.server.mounts" -}}
- {name: {{ .names.configVolume }}, mountPath: /etc/hyperfleet, readOnly: true}
- {name: tmp, mountPath: /tmp}
{{- if .validationSchema.enabled }}
- {name: validation-schema, mountPath: /etc/hyperfleet/validation-schema, readOnly: true}
{{- end }}
{{- if include "halo.controlFiles" . }}
- {name: portal, mountPath: /etc/halos, readOnly: true}
{{- end }}
{{- if include "halo.server.secrets" . }}
- {name: halo-secrets, mountPath: /secrets, readOnly: true}
{{- end }}
{{- if .partsSecret }}
{{ include "halo.database.loginMount" . }}
{{- end }}
{{- if .hasPolicy }}
- {name: policy, mountPath: /policy, readOnly: true}
{{- end }}
{{- if .hasClone }}
{{ include "halo.clone.mounts" . }}
{{- end }}
{{- if eq .store "volume" }}
- {name: data, mountPath: /data}
{{- end }}
{{- if .hasDatabase }}
- {name: halo-cache, mountPath: /cache}
{{- end }}
{{- if .halo.recoverFrom.existingClaim }}
- {name: halo-recovery, mountPath: /recovery, readOnly: true}
{{- end }}
{{- with .server.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- define "halo.server.volumes" -}}
- name: {{ .names.configVolume }}
  configMap: {name: {{ default .names.config .config.existingConfigMap | quote }}}
- {name: tmp, emptyDir: {}}
{{- if .validationSchema.enabled }}
- name: validation-schema
  configMap: {name: {{ default .names.schema .validationSchema.existingConfigMap | quote }}}
{{- end }}
{{- if include "halo.controlFiles" . }}
- name: portal
  configMap: {name: {{ quote .names.control }}}
{{- end }}
{{- with include "halo.server.secrets" . | fromYaml }}
- name: halo-secrets
  projected:
    defaultMode: 0440
    sources:
      {{- range $file, $source := . }}
      - secret:
          name: {{ quote $source.secret }}
          items: [{key: {{ quote $source.key }}, path: {{ $file }}}]
      {{- end }}
{{- end }}
{{- with .partsSecret }}
{{ include "halo.database.loginVolume" . }}
{{- end }}
{{- if .hasPolicy }}
{{ include "halo.git.volumes" . }}
{{- end }}
{{- if .hasClone }}
{{ include "halo.clone.volumes" . }}
{{- end }}
{{- if eq .store "volume" }}
- name: data
  persistentVolumeClaim:
    claimName: {{ default (print .names.server "-data") .server.persistence.existingClaim | quote }}
{{- end }}
{{- if .hasDatabase }}
- name: halo-cache
  emptyDir: { {{- with .halo.cache.sizeLimit }}sizeLimit: {{ quote . }}{{ end -}} }
{{- end }}
{{- if .halo.pooler.enabled }}
- {name: halo-pooler, emptyDir: {medium: Memory}}
{{- end }}
{{- with .halo.recoverFrom.existingClaim }}
- name: halo-recovery
  persistentVolumeClaim: {claimName: {{ quote . }}}
{{- end }}
{{- with .server.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{/* The server reads these files only at its start, so a change must replace the pods. */}}
{{- define "halo.server.checksum" -}}
  {{- $inputs := list .file .validationSchema (include "halo.controlFiles" .) -}}
  {{- $schema := and .validationSchema.enabled .validationSchema.existingConfigMap -}}
  {{- range list .config.existingConfigMap $schema | compact -}}
    {{- $inputs = append $inputs (lookup "v1" "ConfigMap" $.release.namespace .).data -}}
  {{- end -}}
  {{- toJson $inputs | sha256sum -}}
{{- end -}}
