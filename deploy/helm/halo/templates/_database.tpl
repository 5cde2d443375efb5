{{/* The variables that say where the database is, from the Secret in the dot. */}}
{{- define "halo.database.place" -}}
  {{- range $part, $key := dict "HOST" "db.host" "PORT" "db.port" "NAME" "db.name" }}
{{ include "halo.secretVariable" (list (print "HYPERFLEET_DATABASE_" $part) $ $key) }}
  {{- end -}}
{{- end -}}

{{/* Those variables and the login, for a container that runs briefly. */}}
{{- define "halo.database.env" -}}
  {{- include "halo.database.place" . }}
{{ include "halo.secretVariable" (list "HYPERFLEET_DATABASE_USERNAME" . "db.user") }}
{{ include "halo.secretVariable" (list "HYPERFLEET_DATABASE_PASSWORD" . "db.password") }}
{{- end -}}

{{/* A container that keeps running reads the login from files, which follow a rotated Secret. */}}
{{- define "halo.database.envWithFiles" -}}
  {{- include "halo.database.place" . }}
- {name: HYPERFLEET_DATABASE_USERNAME_FILE, value: /halo-database/user}
- {name: HYPERFLEET_DATABASE_PASSWORD_FILE, value: /halo-database/password}
{{- end -}}

{{- define "halo.database.loginMount" -}}
- {name: halo-database, mountPath: /halo-database, readOnly: true}
{{- end -}}

{{/* The files keep the default mode, so that a pod without an fsGroup can read them. */}}
{{- define "halo.database.loginVolume" -}}
- name: halo-database
  secret:
    secretName: {{ quote . }}
    items: [{key: db.user, path: user}, {key: db.password, path: password}]
{{- end -}}

{{/* The values say what the user accepts. The chart's own Postgres has no TLS. */}}
{{- define "halo.database.isInsecure" -}}
  {{- $mode := default (empty .usesOwnPostgres | ternary "verify-full" "disable") (.file.database.ssl).mode -}}
  {{- or (not (empty .server.database.insecureTLS)) (and (eq .store "parts") (ne $mode "verify-full")) -}}
{{- end -}}

{{/* The chart hyperfleet-api gives every Postgres this password. */}}
{{- define "halo.postgres.publishedPassword" -}}hyperfleet-dev-password{{- end -}}

{{/*
The password of the chart's own Postgres. Postgres keeps its first one, so the chart makes one up
only if it can find that again at the next upgrade.
*/}}
{{- define "halo.postgres.password" -}}
  {{- with include "halo.text" .database.postgresql.password -}}
    {{- . -}}
  {{- else -}}
    {{- $stored := dig "data" "db.password" "" (lookup "v1" "Secret" .release.namespace .names.postgresSecret) -}}
    {{- if $stored -}}{{- b64dec $stored -}}
    {{- else if include "halo.seesCluster" . -}}{{- randAlphaNum 32 -}}
    {{- else -}}{{- include "halo.postgres.publishedPassword" . -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{/* Not empty if the data is in the chart's own Postgres, and everybody knows its password. */}}
{{- define "halo.postgres.needsPolicy" -}}
  {{- if .usesOwnPostgres -}}
    {{- if eq (include "halo.postgres.password" .) (include "halo.postgres.publishedPassword" .) -}}true{{- end -}}
  {{- end -}}
{{- end -}}

{{/* The limit of connections within the 5 to 200 that the server takes; empty if none is set. */}}
{{- define "halo.database.maxConns" -}}
  {{- if and .hasDatabase (hasKey .server.database "maxConns") (not .config.existingConfigMap) -}}
    {{- .server.database.maxConns | int | max 5 | min 200 -}}
  {{- end -}}
{{- end -}}

{{/*
(list SETTINGS NAME ATTEMPTS) is an init container that migrates. It leaves out extraEnv, which may
point to a regular sidecar: those start only after the init containers.
*/}}
{{- define "halo.database.migration" -}}
  {{- $h := first . -}}
{{ include "halo.container" (list $h (index . 1) $h.halo.image $h.server.resources) }}
  args:
    - migrate
    {{- /* Without a volume, Postgres is empty after each of its starts. */}}
    {{- if and $h.usesOwnPostgres (not $h.database.postgresql.persistence.enabled) }}
    - --new-store
    {{- end }}
    {{- include "halo.database.migrationSetup" (list $h (last .) list) }}
{{- end -}}

{{/* (list SETTINGS ATTEMPTS VARIABLES) continues the `args` of a container that migrates. */}}
{{- define "halo.database.migrationSetup" -}}
  {{- $h := first . -}}
  {{- include "halo.arguments" (list (include "halo.database.migrationFlags" (initial .)) list) | trim | nindent 4 }}
  {{- include "halo.env" (list (include "halo.database.migrationEnv" $h) (last .)) | nindent 2 }}
  volumeMounts:
    - {name: {{ $h.names.configVolume }}, mountPath: /etc/hyperfleet, readOnly: true}
    {{- if or (eq $h.store "url") $h.halo.directDatabase.existingSecret }}
    - {name: halo-secrets, mountPath: /secrets, readOnly: true}
    {{- end }}
    {{- with $h.server.extraVolumeMounts }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end -}}

{{- define "halo.database.migrationEnv" -}}
- {name: HYPERFLEET_CONFIG, value: /etc/hyperfleet/config.yaml}
{{- with include "halo.database.maxConns" . }}
- {name: HYPERFLEET_DATABASE_POOL_MAX_CONNECTIONS, value: {{ quote . }}}
{{- end }}
{{- with .partsSecret }}{{ include "halo.database.env" . }}{{ end }}
{{- end -}}

{{- define "halo.database.migrationFlags" -}}
  {{- $h := first . -}}
database-insecure-tls: {{ include "halo.database.isInsecure" $h }}
database-connect-attempts: {{ last . | toJson }}
grant-to: {{ toJson $h.halo.grantTo }}
{{- if eq $h.store "url" }}
database-url-file: /secrets/database-url
{{- end }}
{{- if $h.halo.directDatabase.existingSecret }}
direct-database-url-file: /secrets/direct-database-url
{{- end }}
{{- end -}}

{{/* A native sidecar stops only after the server, so it serves the requests that drain. */}}
{{- define "halo.pooler.container" -}}
  {{- $pooler := .halo.pooler -}}
  {{- $ssl := default dict .file.database.ssl -}}
{{ include "halo.container" (list . "halo-pooler" $pooler.image $pooler.resources) }}
  restartPolicy: Always
  {{- include "halo.script" (list . "pooler.sh" "/pooler" $pooler.port $pooler.poolSize
        (default "disable" $ssl.mode) $ssl.root_cert_file) | nindent 2 }}
  env: {{- include "halo.database.envWithFiles" .partsSecret | trim | nindent 4 }}
  volumeMounts:
    - {name: halo-pooler, mountPath: /pooler}
    {{- include "halo.database.loginMount" . | nindent 4 }}
    {{- with .server.extraVolumeMounts }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end -}}

{{/* These flags win over the variables, which name the database behind the pooler. */}}
{{- define "halo.pooler.flags" -}}
db-host: 127.0.0.1
db-port: {{ int .halo.pooler.port }}
db-ssl-mode: disable
database-pooler: transaction
{{- end -}}
