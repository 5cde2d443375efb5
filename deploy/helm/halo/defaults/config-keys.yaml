# The keys of `config` that go into config.yaml. The server refuses unknown keys, which the chart
# hyperfleet-api ignored. A list's one item describes all items. Credentials are missing on purpose:
# they belong in a Secret.
server:
  host: 1
  port: 1
  hostname: 1
  openapi_schema_path: 1
  timeouts: {read: 1, write: 1, idle: 1}
  tls: {enabled: 1, cert_file: 1, key_file: 1}
  jwt:
    enabled: 1
    configs:
      - {issuer_url: 1, jwk_cert_url: 1, jwk_cert_file: 1, jwk_cert_ca_file: 1, jwk_cert_token_file: 1,
         header: 1, audience: 1, any_audience: 1, identity_claim: 1, identity_claim_pattern: 1,
         identity_header: 1}
  tenant:
    enabled: 1
    claims_enabled: 1
    system_header: 1
    max_bytes: 1
    dimensions: [{key: 1, header: 1, claim: 1, required: 1}]
database:
  dialect: 1
  host: 1
  port: 1
  name: 1
  debug: 1
  ssl: {mode: 1, root_cert_file: 1}
  pool: {max_connections: 1, max_idle_connections: 1, conn_max_lifetime: 1, conn_max_idle_time: 1,
         request_timeout: 1, conn_retry_attempts: 1, conn_retry_interval: 1, advisory_lock_timeout: 1}
logging:
  level: 1
  format: 1
  output: 1
  masking: {enabled: 1, headers: 1, fields: 1}
metrics:
  host: 1
  port: 1
  tls: {enabled: 1, cert_file: 1, key_file: 1}
  label_metrics_inclusion_duration: 1
  reconciliation_stuck_threshold: 1
health:
  host: 1
  port: 1
  tls: {enabled: 1, cert_file: 1, key_file: 1}
  shutdown_delay: 1
  shutdown_timeout: 1
  db_ping_timeout: 1
entities:
  - {kind: 1, plural: 1, parent_kind: 1, on_parent_delete: 1, name_min_len: 1, name_max_len: 1,
     spec_schema_name: 1, require_spec_schema: 1, required_adapters: 1, conditions: 1,
     verified_reports: 1, schema_rules: 1, deletion_delay: 1,
     references: [{ref_type: 1, target_kind: 1, min: 1, max: 1}]}
