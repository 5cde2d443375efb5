# Replicas with a serving role that has no DDL rights, and every Secret of Halo's own.
halo:
  grantTo: app
  cache: {sizeLimit: 1Gi}
  adminTokens: {existingSecret: operators}
  scimTokens: {existingSecret: scim}
  auditSigningKey: {existingSecret: audit-key}
  workloadKey: {existingSecret: workload-key}
policy:
  gitSync: {repo: https://git.example.com/acme/policy.git}
server:
  replicas: 2
  persistence: {enabled: false}
  database:
    existingSecret: serving-role
    maxConns: 2
    migrateJob: {enabled: true, existingSecret: owning-role}
  killSwitch: {existingSecret: kill-key, gatewayToken: ""}
  gatewayTokens: {existingSecret: gateways, killswitch: kills, posture: posture}
  args: [--leader-lease-ttl=9s]
networkPolicy:
  egress:
    server: [{to: [{ipBlock: {cidr: 192.0.2.0/24}}], ports: [{protocol: TCP, port: 443}]}]
  databaseEgress:
    to: [{ipBlock: {cidr: 10.77.0.0/24}}]
