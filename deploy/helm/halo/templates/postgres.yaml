{{- /* One Postgres for development. */}}
{{- $h := include "halo.settings" . | fromJson }}
{{- $postgres := $h.database.postgresql }}
{{- if $postgres.enabled }}
{{- $metadata := include "halo.metadata" (list $h $h.names.postgres "postgresql") }}
{{- $selector := include "halo.selector" (list $h "postgresql") }}
{{- $parts := dict "host" $h.names.postgres "port" $postgres.port "name" $postgres.database
      "user" $postgres.user "password" (include "halo.postgres.password" $h) }}
apiVersion: v1
kind: Secret
{{ include "halo.metadata" (list $h $h.names.postgresSecret "postgresql") }}
data:
  {{- range $part, $value := $parts }}
  db.{{ $part }}: {{ include "halo.text" $value | b64enc | quote }}
  {{- end }}
---
apiVersion: v1
kind: Service
{{ $metadata }}
spec:
  type: ClusterIP
  selector: {{- nindent 4 $selector }}
  ports:
    - {name: postgresql, port: {{ int $postgres.port }}, targetPort: postgresql, protocol: TCP}
---
apiVersion: apps/v1
kind: Deployment
{{ $metadata }}
spec:
  replicas: 1
  # Two pods would be two databases, or two servers on one volume.
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 0, maxUnavailable: 1}
  selector:
    matchLabels: {{- nindent 6 $selector }}
  template:
    metadata:
      labels: {{- nindent 8 $selector }}
    spec:
      automountServiceAccountToken: false
      {{- include "halo.pod.pullSecrets" $h | nindent 6 }}
      containers:
        - name: postgresql
          {{- $image := $postgres.image }}
          {{- with $h.global.imageRegistry }}
          {{- $image = print . "/" (regexReplaceAll `^[^/]*[.:][^/]*/` $image "") }}
          {{- end }}
          image: {{ quote $image }}
          {{- if $postgres.persistence.enabled }}
          {{- include "halo.script" (list $h "postgres.sh" "/var/lib/postgresql/data") | nindent 10 }}
          {{- end }}
          resources: {{- default dict $postgres.resources | toYaml | nindent 12 }}
          ports:
            - {name: postgresql, containerPort: {{ int $postgres.port }}, protocol: TCP}
          env:
            - {name: PGPORT, value: {{ int $postgres.port | quote }}}
            {{- if and (eq (toString $h.halo.platform) "openshift") (not $postgres.persistence.enabled) }}
            {{- /* Postgres must own its folder. */}}
            - {name: PGDATA, value: /tmp/pgdata}
            {{- end }}
            {{- range $name, $key := dict "DB" "db.name" "USER" "db.user" "PASSWORD" "db.password" }}
            {{- include "halo.secretVariable" (list (print "POSTGRES_" $name) $h.names.postgresSecret $key) | nindent 12 }}
            {{- end }}
          {{- /* While the image sets the database up, Postgres listens on its socket only. */}}
          {{- range $probe, $failures := dict "startup" 120 "readiness" 3 "liveness" 6 }}
          {{ $probe }}Probe:
            exec:
              command: [pg_isready, --host=127.0.0.1, {{ include "halo.text" $postgres.user | print "--username=" | quote }}, --dbname=postgres]
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: {{ $failures }}
          {{- end }}
          {{- if $postgres.persistence.enabled }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/postgresql/data}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: {{ quote $h.names.postgres }}}
---
{{ include "halo.claim" (list $h $h.names.postgres "postgresql" $postgres.persistence false) }}
          {{- end }}
{{- end }}
