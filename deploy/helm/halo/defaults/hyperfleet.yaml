# What `compat: hyperfleet` adds to common.yaml.
securityContext: {seccompProfile: {type: RuntimeDefault}}
lifecycle:
  preStop: {exec: {command: [/bin/sh, -c, sleep 5]}}
ports: {health: 8080}
database:
  postgresql: {enabled: true}
serviceMonitor: {scrapeTimeout: 10s, honorLabels: true}
server:
  port: 8000
  metrics: {enabled: true, port: 9090}
  resources: {limits: {cpu: 500m}}
  pdb: {minAvailable: 1}
  autoscaling:
    minReplicas: 1
    maxReplicas: 10
    targetCPUUtilizationPercentage: 80
    targetMemoryUtilizationPercentage: 80

# Only the settings whose default differs from the server's own.
config:
  server:
    openapi_schema_path: openapi/openapi.yaml
    timeouts: {read: 5s}
  logging:
    output: stdout
    masking:
      headers: [Authorization, Cookie, X-API-Key, X-Auth-Token, X-Forwarded-Authorization, X-HyperFleet-Identity]
  entities:
    - {kind: Cluster, plural: clusters, name_min_len: 3, name_max_len: 53,
       spec_schema_name: ClusterSpec, require_spec_schema: true,
       required_adapters: [validation, dns, pullsecret, hypershift]}
    - {kind: NodePool, plural: nodepools, name_min_len: 3, name_max_len: 15,
       parent_kind: Cluster, on_parent_delete: cascade,
       spec_schema_name: NodePoolSpec, require_spec_schema: true,
       required_adapters: [validation, hypershift]}
    - {kind: Channel, plural: channels, spec_schema_name: ChannelSpec}
    - {kind: Version, plural: versions, spec_schema_name: VersionSpec,
       parent_kind: Channel, on_parent_delete: restrict}
    - {kind: WifConfig, plural: wifconfigs, spec_schema_name: WifConfigSpec}
