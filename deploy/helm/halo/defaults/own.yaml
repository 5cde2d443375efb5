# A copy of values.yaml. `helm upgrade --reuse-values` replaces that file with the old chart's,
# and templates cannot read it.
compat: auto
halo:
  image: {registry: "", repository: halo, tag: "", digest: ""}
  adminTokens: {existingSecret: "", key: tokens}
  scimTokens: {existingSecret: "", key: sha256}
  auditSigningKey: {existingSecret: "", key: signing-key}
  workloadKey: {existingSecret: "", key: signing-key}
  forge: {existingSecret: "", key: token, kind: "", url: ""}
  notifyEvents: {slack: [], webhook: []}
  retention: {devices: "", fleetReports: "", requests: "", audit: "", interval: "", retiredSinks: []}
  directDatabase: {existingSecret: "", key: url}
  mirror: {existingSecret: "", key: url}
  pooler:
    enabled: false
    image: {registry: "", repository: "", tag: "", digest: ""}
    port: 6432
    poolSize: 10
    resources:
      requests: {cpu: 20m, memory: 16Mi}
      limits: {memory: 128Mi}
  runners: {}
  grantTo: ""
  cache: {sizeLimit: ""}
  newStore: auto
  expectStore: ""
  acceptStore: ""
  recoverFrom: {existingSecret: "", existingClaim: "", key: state}
  importHalosData: false
  importHyperFleetData: false
  platform: ""
  readinessPath: /readyz/reads
  checkEgress: auto
  runbookBaseURL: ""
