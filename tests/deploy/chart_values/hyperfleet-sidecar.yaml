# The user's PgBouncer as a regular sidecar, a migration job, and everything that watches the server.
image: {repository: old/api}
config:
  server: {jwt: {enabled: false}}
  database: {ssl: {mode: disable}}
database:
  postgresql: {enabled: false}
  external: {enabled: true, secretName: database}
server:
  database: {migrateJob: {enabled: true}}
sidecars:
  - name: pgbouncer
    image: pgbouncer:1
    command: [pgbouncer, /etc/pgbouncer/pgbouncer.ini]
    volumeMounts: [{name: pgbouncer, mountPath: /etc/pgbouncer}]
extraVolumes:
  - {name: pgbouncer, secret: {secretName: pgbouncer}}
extraEnv:
  - {name: HYPERFLEET_DATABASE_HOST, value: localhost}
  - {name: HYPERFLEET_DATABASE_PORT, value: "6432"}
podDisruptionBudget: {enabled: true, minAvailable: null, maxUnavailable: 25%}
monitoring:
  tracing: {enabled: true, otlpEndpoint: "localhost:4317"}
  serviceMonitor: {enabled: true}
  dashboard: {enabled: true}
  prometheusRule:
    enabled: true
    additionalLabels: {release: prometheus}
    rules:
      reconciliationStuck: {for: 7m, runbookUrl: "https://wiki.example.com/stuck"}
      reconciliationTimeout: {durationSeconds: 3600000}
