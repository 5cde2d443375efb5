# This file has only Halo's own keys. The chart also takes the keys of the charts `halos` and
# `hyperfleet-api`, which defaults/keys.yaml lists. Their defaults are in defaults/, because they
# depend on `compat`.
# docs/operate/kubernetes.md is the manual. defaults/own.yaml must repeat every value of this file.

# Whose names, selectors, ports and defaults apply: halos, hyperfleet, or auto to tell by the keys.
compat: auto

halo:
  # The image with halo-server and halo-shadow. The tag defaults to the chart's appVersion, and a
  # digest wins over it. global.imageRegistry replaces the registry.
  image: {registry: "", repository: halo, tag: "", digest: ""}

  # Each of these names a key of a Secret. An empty name leaves the feature off.
  # Operators' tokens, one name:token a line.
  adminTokens: {existingSecret: "", key: tokens}
  # The SHA-256 of each SCIM token, one a line.
  scimTokens: {existingSecret: "", key: sha256}
  # Ed25519 keys in PEM, for the head of the audit log and for the credentials of workloads.
  auditSigningKey: {existingSecret: "", key: signing-key}
  workloadKey: {existingSecret: "", key: signing-key}
  # The token for pull requests, and the forge's kind and URL if the repository's URL does not tell.
  forge: {existingSecret: "", key: token, kind: "", url: ""}
  # What the channels of server.controller.notify get, such as [verdicts, requests, decisions,
  # budgets]. With any of these, the channels also work without the controller.
  notifyEvents: {slack: [], webhook: []}
  # Ages such as 90d, after which data is removed; empty keeps it.
  retention: {devices: "", fleetReports: "", requests: "", audit: "", interval: "", retiredSinks: []}
  # The URL of the same database without the pooler, for leases, wake-ups and migrations.
  directDatabase: {existingSecret: "", key: url}
  # The URL of a Postgres that gets read-only tables of the state, in the schema halo_mirror.
  mirror: {existingSecret: "", key: url}

  # PgBouncer in transaction mode, as a native sidecar of each server. The server detects any other
  # pooler by itself.
  pooler:
    enabled: false
    # Any image with sh, sed, sleep and pgbouncer 1.18 or newer on its PATH.
    image: {registry: "", repository: "", tag: "", digest: ""}
    port: 6432
    # Each pod opens at most this many connections to Postgres through the pooler.
    poolSize: 10
    resources:
      requests: {cpu: 20m, memory: 16Mi}
      limits: {memory: 128Mi}

  # Runners of adapters by name, such as {dns: {kind: Zone, command: [/dns.sh], ...}}.
  # defaults/runner.yaml has the keys of one, and docs/operate/kubernetes.md is their manual.
  runners: {}

  # The role that migrations grant a server's rights to.
  grantTo: ""

  # With a database, each pod keeps snapshots in an emptyDir. They let a restarted container notice
  # lost writes, and start sooner.
  cache: {sizeLimit: ""}

  # Whether the first installation creates a store in an empty database or volume. Tools that render
  # without a cluster, such as Argo CD, need true, which can stay.
  newStore: auto

  # Ids as `halo store id` prints them. With the first, a new pod refuses every other store, an empty
  # one too. The second lets pods leave the store that they knew; none means a store without an id.
  expectStore: ""
  acceptStore: ""
  # A file of `halo recover save`, whose lost denials each start commits again. It is a key of a
  # Secret, which holds up to 1 MiB, or a file of that name on a claim.
  recoverFrom: {existingSecret: "", existingClaim: "", key: state}

  # Imports the files that Halos' own server left on the volume. `helm upgrade` sees the need by
  # itself; tools that render without a cluster cannot.
  importHalosData: false
  # The first start imports HyperFleet's tables from the same database. Stop HyperFleet before.
  importHyperFleetData: false

  # openshift or gke adds the defaults that this platform needs.
  platform: ""

  # The server's readiness probe. Pods stay in the Service while they can answer reads, for example
  # while a standby restarts. With /readyz, they leave it as soon as the store takes no writes.
  readinessPath: /readyz/reads

  # Looks for outgoing calls that the chart's network policies would block. true refuses such values.
  # auto warns in the notes, because other policies or a proxy may allow the calls.
  checkEgress: auto

  # The address of a copy of this repository. Alerts link to docs/operations.md below it.
  runbookBaseURL: ""
