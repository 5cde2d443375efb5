# TLS on other ports, keys that the server does not know, and an odd password for the built-in Postgres.
nameOverride: fleet
ports: {api: 8443, health: 8444}
database:
  postgresql: {password: "0123: \"$(PATH)\" #'", persistence: {enabled: true}}
config:
  adapters: {required: [dns]}
  server:
    jwt: {enabled: false}
    tls: {enabled: true, cert_file: /etc/tls/tls.crt, key_file: /etc/tls/tls.key}
  health: {tls: {enabled: true}}
  database: {password: unused, pool: {max_connections: 500}}
extraVolumes:
  - {name: tls, secret: {secretName: tls}}
extraVolumeMounts:
  - {name: tls, mountPath: /etc/tls, readOnly: true}
