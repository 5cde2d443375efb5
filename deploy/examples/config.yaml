# An example for `halo-server serve --config FILE`: Halo serves other machines and checks their
# tokens. docs/reference/settings.md, docs/fleet/tenancy.md and docs/fleet/resources.md explain
# every key.
server:
  host: 0.0.0.0
  port: 8080
  # Leave TLS off only behind a proxy that ends it.
  # tls:
  #   enabled: true
  #   cert_file: /etc/halo/tls.crt
  #   key_file: /etc/halo/tls.key
  jwt:
    enabled: true
    configs:
      - issuer_url: https://sso.example/realms/fleet
        jwk_cert_url: https://sso.example/realms/fleet/keys
        audience: halo
        identity_claim: email

logging:
  level: info
  format: json
