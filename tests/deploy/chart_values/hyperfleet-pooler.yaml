# Halo's own PgBouncer in front of a database whose certificate is verified.
replicaCount: 2
database:
  postgresql: {enabled: false}
  external: {enabled: true, secretName: database}
config:
  server: {jwt: {enabled: false}}
  database:
    ssl: {mode: verify-full, root_cert_file: /etc/database/tls.crt}
extraVolumes:
  - {name: database-ca, configMap: {name: database-ca}}
extraVolumeMounts:
  - {name: database-ca, mountPath: /etc/database, readOnly: true}
halo:
  adminTokens: {existingSecret: operators}
  pooler:
    enabled: true
    image: {repository: pgbouncer, tag: "1"}
