{{/* Each of these prints one line for each thing that is wrong. */}}

{{/* (list SETTINGS VALUES KNOWN_KEYS) */}}
{{- define "halo.refusals.keys" -}}
  {{- $known := last . -}}{{- $values := dict -}}{{- $found := dict "ignored" list -}}
  {{- range $component, $_ := (first .).runners -}}
    {{- $_ := set $known.networkPolicy.ingressFrom $component true -}}
    {{- $_ = set $known.networkPolicy.egress $component true -}}
  {{- end -}}
  {{- /* The copy has no nulls, so a key that the user has removed passes. */ -}}
  {{- include "halo.overlay" (list $values (index . 1 | toJson | fromJson)) -}}
  {{- include "halo.prune" (list $found $values $known "") -}}
  {{- range $found.ignored }}
{{ trimPrefix "." . }} is unknown: correct its spelling, or remove it
  {{- end }}
{{- end -}}

{{- define "halo.refusals.store" -}}
  {{- $s := .server -}}{{- $job := $s.database.migrateJob -}}{{- $external := .database.external -}}
  {{- if and (include "halo.isReplicated" $s) (not .hasDatabase) }}
server.replicas above 1 and server.autoscaling need a database: set server.database.existingSecret
  {{- end }}
  {{- if and .hasDatabase $s.persistence.enabled }}
server.database.existingSecret or database.* replaces the volume: set server.persistence.enabled to false
  {{- end }}
  {{- if and (eq .store "url") $external.enabled (ne (toString $external.secretName) (toString $s.database.existingSecret)) }}
server.database.existingSecret and database.external.secretName both name a database; set only one of them
  {{- end }}
  {{- if and (eq .store "url") .database.postgresql.enabled }}
server.database.existingSecret and database.postgresql.enabled both name a database; set only one of them
  {{- end }}
  {{- if and (eq .store "url") (.config.database).host }}
server.database.existingSecret and config.database.host both name a database; set only one of them
  {{- end }}
  {{- range $s.extraEnv }}
    {{- if and (eq $.store "url") (regexMatch "^HYPERFLEET_DATABASE_(HOST|PORT|NAME|USERNAME|PASSWORD)(_FILE)?$" .name) }}
server.database.existingSecret and {{ .name }} in extraEnv both name a database; set only one of them
    {{- end }}
  {{- end }}
  {{- $isChosen := or (.file.database.ssl).mode $s.database.insecureTLS }}
  {{- $hasOthers := or .halo.mirror.existingSecret .halo.directDatabase.existingSecret }}
  {{- if and (eq .store "parts") (not $isChosen) (or (not .usesOwnPostgres) $hasOthers) }}
these values do not choose TLS for the database: set config.database.ssl.mode to verify-full, or to disable, require or verify-ca if you mean to trust the network
  {{- end }}
  {{- if and $job.enabled (ne .store "url") (not (and $external.enabled $external.secretName)) }}
server.database.migrateJob needs a database that exists before the release: set server.database.existingSecret or database.external
  {{- end }}
  {{- if and .hasDatabase ($s.audit).rotation }}
server.audit.rotation is for a volume; remove it when server.database.existingSecret or database.* keeps the audit
  {{- end }}
  {{- $durable := dict "server.controller" $s.controller.enabled "server.killSwitch" $s.killSwitch.existingSecret
        "server.audit" $s.audit "halo.scimTokens" .halo.scimTokens.existingSecret "halo.mirror" .halo.mirror.existingSecret
        "halo.auditSigningKey" .halo.auditSigningKey.existingSecret }}
  {{- range $key, $isOn := $durable }}
    {{- if and $isOn (eq $.store "memory") }}
{{ $key }} must survive a restart: set server.persistence.enabled or server.database.existingSecret
    {{- end }}
  {{- end }}
  {{- $forDatabase := dict "halo.directDatabase" .halo.directDatabase.existingSecret
        "halo.importHyperFleetData" .halo.importHyperFleetData }}
  {{- range $key, $isOn := $forDatabase }}
    {{- if and $isOn (not $.hasDatabase) }}
{{ $key }} needs a database: set server.database.existingSecret or database.external
    {{- end }}
  {{- end }}
  {{- $saved := .halo.recoverFrom }}
  {{- if and $saved.existingSecret $saved.existingClaim }}
halo.recoverFrom.existingSecret and existingClaim both name a file; set only one of them
  {{- end }}
  {{- if and (eq .store "memory") (or .halo.expectStore $saved.existingSecret $saved.existingClaim) }}
halo.expectStore and halo.recoverFrom need a store that outlives a pod: set server.persistence.enabled or server.database.existingSecret
  {{- end }}
  {{- if and .halo.importHalosData (ne .store "volume") }}
halo.importHalosData needs server.persistence.enabled; run halo-server import yourself to fill a database
  {{- end }}
  {{- if and .hasDatabase $s.database.leaseTTL (lt (include "halo.seconds" $s.database.leaseTTL | int) 3) }}
server.database.leaseTTL must be a duration of at least 3s
  {{- end }}
{{- end -}}

{{- define "halo.refusals.pooler" -}}
  {{- if not .partsSecret }}
halo.pooler needs the Secret of database.external or database.postgresql; with a URL, point that at a pooler of your own
  {{- end }}
  {{- if .config.existingConfigMap }}
halo.pooler takes its TLS mode from config.database.ssl, which config.existingConfigMap hides
  {{- end }}
  {{- $image := .halo.pooler.image }}
  {{- if not (and $image.repository (or $image.tag $image.digest)) }}
halo.pooler.image needs a repository, and a tag or a digest
  {{- end }}
{{- end -}}

{{- define "halo.refusals.control" -}}
  {{- $s := .server -}}{{- $c := $s.controller -}}
  {{- if and $c.enabled (not $c.clickhouse.url) }}
server.controller needs server.controller.clickhouse.url
  {{- end }}
  {{- if and $c.enabled (lt (include "halo.seconds" $c.interval | int) 60) }}
server.controller.interval must be a duration of at least 1m
  {{- end }}
  {{- $files := include "halo.server.secrets" . | fromYaml }}
  {{- $url := include "halo.text" $c.clickhouse.url | lower }}
  {{- $isPlain := and (hasPrefix "http://" $url) (include "halo.egress.port" (list $url 80)) }}
  {{- if and $isPlain (hasKey $files "clickhouse-password") (not (include "halo.isPassed" (list $s "clickhouse-url"))) }}
the ClickHouse password would travel in plain text: begin server.controller.clickhouse.url with https://
  {{- end }}
  {{- if and (or $c.enabled .hasClone) (not .hasPolicy) }}
server.controller and server.proposals need policy.gitSync.repo
  {{- end }}
  {{- if and (hasKey $files "killswitch-key") (not (pick $files "gateway-token" "gateway-killswitch-token")) }}
server.killSwitch needs a token for gateways: set server.killSwitch.gatewayToken or server.gatewayTokens.killswitch
  {{- end }}
  {{- if and (omit (default dict $s.gatewayTokens) "existingSecret" | values | compact) (not $s.gatewayTokens.existingSecret) }}
server.gatewayTokens names keys but no existingSecret
  {{- end }}
{{- end -}}

{{/* All but the first would stop the server, perhaps after the old pod has gone. */}}
{{- define "halo.refusals.access" -}}
  {{- $s := .server -}}{{- $jwt := default dict .file.server.jwt -}}{{- $tenant := default dict .file.server.tenant -}}
  {{- if and .file.entities (not (hasKey $jwt "enabled")) }}
these values (compat: {{ .compat }}) do not choose authentication: set config.server.jwt.enabled to true, with an issuer in config.server.jwt.configs or with halo.adminTokens, or to false to let everybody who reaches the Service change resources
  {{- end }}
  {{- $hasWayIn := or $jwt.configs .halo.adminTokens.existingSecret $s.sessionKey.existingSecret ($s.portal).sessionKeyFile
        (include "halo.isPassed" (list $s "admin-token-file")) (include "halo.isPassed" (list $s "portal-config")) }}
  {{- if and $jwt.enabled (not $hasWayIn) }}
config.server.jwt.enabled would let nobody in: name an issuer in config.server.jwt.configs, or a Secret in halo.adminTokens.existingSecret
  {{- end }}
  {{- $trustsHeaders := and $tenant.enabled (not $tenant.claims_enabled) }}
  {{- range $index, $issuer := dig "enabled" true $jwt | ternary $jwt.configs list }}
    {{- $trustsHeaders = or $trustsHeaders $issuer.identity_header }}
    {{- if eq (empty $issuer.audience) (empty $issuer.any_audience) }}
config.server.jwt.configs[{{ $index }}] needs either audience, or any_audience: true to accept the tokens of every application
    {{- end }}
  {{- end }}
  {{- if and $trustsHeaders (not $s.trustedProxyCIDRs) (not (include "halo.isPassed" (list $s "trusted-proxy-cidrs"))) }}
any client could send the headers that name its tenant or identity: set server.trustedProxyCIDRs to the gateway's networks{{ if eq (default "auto" .given.compat) "auto" }}, and compat to {{ .compat }}{{ end }}
  {{- end }}
{{- end -}}

{{- define "halo.refusals.resources" -}}
  {{- if not .config.existingConfigMap }}
    {{- range .ignored }}
      {{- if regexMatch `^config\.server\.(jwt|tenant)\.` . }}
{{ . }} is unknown, and the chart ignores no key that may be meant to restrict access
      {{- end }}
    {{- end }}
    {{- $ports := dict "server" .server.port "health" .ports.health "metrics" (and .server.metrics.enabled .server.metrics.port) }}
    {{- range $section, $port := $ports }}
      {{- if and $port (ne (int $port) (dig $section "port" 0 $.file | int)) (not (or $.server.sidecars $.server.nativeSidecars)) }}
config.{{ $section }}.port and ports.{{ replace "server" "api" $section }} differ, and no sidecar forwards from one to the other
      {{- end }}
    {{- end }}
  {{- end }}
  {{- $schema := .validationSchema }}
  {{- if and $schema.enabled (not $schema.existingConfigMap) (not (include "halo.text" $schema.content | trim)) }}
validationSchema.content is required unless validationSchema.existingConfigMap names a ConfigMap
  {{- end }}
{{- end -}}

{{- define "halo.refusals.shadow" -}}
  {{- $s := .shadow -}}
  {{- $policy := include "halo.shadow.policy" . | fromYaml -}}
  {{- if and (include "halo.isReplicated" $s) (not $s.database.existingSecret) }}
shadow.replicas above 1 and shadow.autoscaling need a database: set shadow.database.existingSecret
  {{- end }}
  {{- if and $s.database.existingSecret $s.persistence.enabled }}
shadow.database.existingSecret replaces the volume: set shadow.persistence.enabled to false
  {{- end }}
  {{- if not (has $policy.source (list "configMap" "gitSync")) }}
shadow.policy.source and proxy.policy.source must be configMap or gitSync
  {{- else if or (and $policy.isOurs (not .proxy.enabled)) (and $policy.isSynced (not .hasPolicy)) }}
shadow needs a policy: set shadow.policy.existingConfigMap, or shadow.policy.source to gitSync with policy.gitSync.repo
  {{- end }}
  {{- if le (float64 $s.budgetUSD) 0.0 }}
shadow.budgetUSD must be above 0
  {{- end }}
  {{- if not (or $s.pairKey.existingSecret (include "halo.isPassed" (list $s "pair-key-file"))) }}
shadow needs shadow.pairKey.existingSecret, whose key encrypts the stored prompts
  {{- end }}
  {{- $isShared := eq (pick $s.database "existingSecret" "key" | toJson) (pick .server.database "existingSecret" "key" | toJson) }}
  {{- if and .server.enabled $s.database.existingSecret $s.database.autoMigrate $isShared }}
shadow.database.autoMigrate would replace the server's lost store by an empty one: remove it, and let the server or its job migrate
  {{- end }}
  {{- if not $s.token.existingSecret }}
shadow needs shadow.token.existingSecret
  {{- end }}
{{- end -}}

{{- define "halo.refusals.pods" -}}
  {{- $auth := .policy.gitSync.auth -}}
  {{- if not (has $auth.type (list "none" "ssh" "token")) }}
policy.gitSync.auth.type must be none, ssh or token
  {{- else if and (ne $auth.type "none") (not $auth.existingSecret) }}
policy.gitSync.auth.type {{ $auth.type }} needs policy.gitSync.auth.existingSecret
  {{- end }}
  {{- range $key := list "podSecurityContext" "securityContext" }}
    {{- if and (not $.isHyperfleet) (ne (toJson (default dict (get $ $key)).runAsNonRoot) "true") }}
{{ $key }}.runAsNonRoot must be true
    {{- end }}
  {{- end }}
  {{- $images := dict "halo" .halo "halo.pooler" .halo.pooler "policy.gitSync" .policy.gitSync "server" .server
        "server.controller.policyRepo" .server.controller.policyRepo "shadow" .shadow "proxy" .proxy "otel" .otel }}
  {{- range $key, $owner := $images }}
    {{- if not (regexMatch "^(sha256:[0-9a-f]{64})?$" (include "halo.text" ($owner.image).digest)) }}
{{ $key }}.image.digest must be sha256: and 64 hexadecimal digits
    {{- end }}
  {{- end }}
  {{- if not (has .podAntiAffinity.mode (list "preferred" "required")) }}
podAntiAffinity.mode must be preferred or required
  {{- end }}
  {{- $isExternal := and .server.enabled .hasDatabase (or .database.external.enabled (not .database.postgresql.enabled)) }}
  {{- $needsEgress := or $isExternal (and .shadow.enabled .shadow.database.existingSecret) }}
  {{- if and .networkPolicy.enabled $needsEgress (not .networkPolicy.databaseEgress.to) }}
the network policies would block the database: set networkPolicy.databaseEgress.to
  {{- end }}
{{- end -}}

{{/* (list SETTINGS KUBERNETES_VERSION) */}}
{{- define "halo.refusals.cluster" -}}
  {{- $h := first . -}}
  {{- if and (or $h.server.nativeSidecars $h.halo.pooler.enabled) (semverCompare "<1.28.0-0" (last .)) }}
nativeSidecars and halo.pooler need Kubernetes 1.29, or 1.28 with the feature gate SidecarContainers, not {{ last . }}
  {{- end }}
  {{- if and $h.usesOwnPostgres (kindIs "invalid" ((($h.given.database).postgresql).persistence).enabled) }}
    {{- if not (include "halo.seesCluster" $h) }}
the chart cannot see whether a running Postgres would lose its data by getting a volume: set database.postgresql.persistence.enabled to false if one runs without a volume, as up to release 0.6.0 by default, and else to true
    {{- end }}
    {{- with lookup "apps/v1" "Deployment" $h.release.namespace $h.names.postgres }}
      {{- if not .spec.template.spec.volumes }}
the running Postgres has no volume, and would lose its data when it gets one: set database.postgresql.persistence.enabled to false, or take a dump, set it to true, and restore the dump
      {{- end }}
    {{- end }}
  {{- end }}
{{- end -}}

{{/* (list SETTINGS API_VERSIONS) finds the objects of Halos' chart that an upgrade would delete. */}}
{{- define "halo.refusals.deletions" -}}
  {{- $h := first . -}}{{- $objects := list -}}
  {{- $kinds := dict "Deployment" "apps/v1" "Service" "v1" "ConfigMap" "v1" "NetworkPolicy" "networking.k8s.io/v1" -}}
  {{- range $kind, $version := $h.isHyperfleet | ternary (pick $kinds "Deployment") $kinds -}}
    {{- $objects = append $objects (list $version $kind $h.names.proxy "gateway") -}}
    {{- $objects = append $objects (list $version $kind $h.names.otel "collector") -}}
  {{- end -}}
  {{- /* A site without Halos' plugin need not have the right to read Kong's objects. */ -}}
  {{- if and $h.kong.enabled ((last .).Has "configuration.konghq.com/v1/KongPlugin") -}}
    {{- $objects = append $objects (list "configuration.konghq.com/v1" "KongPlugin" (toString $h.kong.pluginName) "plugin for Kong") -}}
  {{- end -}}
  {{- range $objects }}
    {{- $notes := dig "metadata" "annotations" dict (lookup (first .) (index . 1) $h.release.namespace (index . 2)) }}
    {{- if and (eq (get $notes "meta.helm.sh/release-name") $h.release.name) (ne (get $notes "helm.sh/resource-policy") "keep") }}
this chart has no {{ last . }}, so an upgrade would delete the {{ index . 1 }} {{ index . 2 }}: annotate it with helm.sh/resource-policy=keep, or delete it
    {{- end }}
  {{- end }}
{{- end -}}
