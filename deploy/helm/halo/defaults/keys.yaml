# The keys that the chart knows. It refuses every other key. It does not look inside a key that has
# no members here: values.schema.json checks `halo`, and the server checks `portal` and `audit`.
compat:
halo:
config:
global:
# A parent chart passes on the key that switches this chart on.
enabled:
nameOverride:
fullnameOverride:
labels:
image: {<<: &image {registry, repository, tag, digest}, pullPolicy}
imagePullSecrets:
serviceAccount: {create, name, annotations}
podSecurityContext:
securityContext:
podAntiAffinity: {enabled, mode, topologyKey}
topologySpread: {enabled, topologyKeys, maxSkew, whenUnsatisfiable}
strategy:
lifecycle:
terminationGracePeriodSeconds:

replicaCount:
resources:
autoscaling: &autoscaling
  {enabled, minReplicas, maxReplicas, targetCPUUtilizationPercentage,
   targetMemoryUtilizationPercentage, scaleDownStabilizationSeconds}
podDisruptionBudget: &budget {enabled, minAvailable, maxUnavailable}
service: &service {type, port, annotations}
ports: {api, health, metrics}
extraEnv:
extraVolumes:
extraVolumeMounts:
sidecars:
nativeSidecars:
nodeSelector:
tolerations:
affinity:
podAnnotations:
podLabels:
validationSchema: {enabled, existingConfigMap, content}

database:
  external: {enabled, secretName}
  postgresql:
    {enabled, image, port, database, user, password, resources,
     persistence: {enabled, size, storageClass}}

policy:
  gitSync:
    {repo, ref, depth, period, resources, image: *image, auth: {type, existingSecret, username}}

server:
  <<: &workload
    {enabled, replicas, resources, nodeSelector, tolerations, affinity, podAnnotations,
     image: *image, autoscaling: *autoscaling, pdb: *budget, service: *service}
  port:
  args:
  extraEnv:
  extraVolumes:
  extraVolumeMounts:
  sidecars:
  nativeSidecars:
  podLabels:
  jwt:
  tenant:
  bindAddress:
  healthBindAddress:
  metricsBindAddress:
  policySubdir:
  verdictsPath:
  trustedProxyCIDRs:
  portal:
  audit:
  metrics: {enabled, port}
  proposals: {enabled}
  ingress: {enabled, className, annotations, hosts, tls}
  persistence: &persistence {enabled, existingClaim, size, storageClass, accessModes}
  database:
    {existingSecret, key, autoMigrate, leaseTTL, maxConns, insecureTLS,
     migrateJob: {enabled, existingSecret, key}}
  fleetToken: &secret {existingSecret, key}
  sessionKey: *secret
  oidcClientSecret: *secret
  killSwitch: {existingSecret, signingKey, gatewayToken}
  gatewayTokens: {existingSecret, killswitch, posture, budget, directory, dlp, check}
  session: {ttl, idleTimeout}
  serviceTokens: {maxTTL}
  retention: {fleetReports, requests, devices, audit, interval}
  auditSigning:
    {keyURI, checkpointInterval, enableAtHead, previousPublicKeys: {existingSecret, keys}}
  breakGlass: {enabled, existingSecret, key, user, allowedCIDRs}
  oidc: {entraGraphURL}
  saml:
    {existingSecret, keyKey, certKey, idpMetadataKey, idpMetadataURL, entityID, userAttribute,
     groupsAttribute, allowIdPInitiated}
  controller:
    enabled:
    interval:
    clickhouse: {url, database, existingSecret, userKey, passwordKey}
    notify:
      slack: {existingSecret, key, events}
      teams: {existingSecret, key, events}
      webhook: {existingSecret, urlKey, secretKey, events}
      pagerduty: {existingSecret, key, url, events}
    policyRepo:
      {enabled, subdir, base, forge, forgeBaseURL, image: *image, ghToken: *secret,
       gitlabToken: *secret}

shadow:
  <<: *workload
  port:
  args:
  extraEnv:
  listen:
  metricsListen:
  retention:
  queue:
  workers:
  budgetUSD:
  priceIn:
  priceOut:
  persistence: *persistence
  database: {existingSecret, key, autoMigrate, budgetScope, insecureTLS}
  policy: &policy {source, existingConfigMap, key, gitSyncPath}
  token: *secret
  upstreamHeaders: *secret
  pairKey: *secret

# These describe objects that stay in the cluster as Halos' chart made them.
proxy:
  <<: *workload
  port:
  adminPort:
  args:
  extraEnv:
  extraVolumes:
  extraVolumeMounts:
  config:
  serviceAccount:
  telemetry:
  shadow:
  ingress:
  terminationGracePeriodSeconds:
  preStopSleepSeconds:
  policy: {<<: *policy, snapshot}
  killSwitch: {enabled, url, allowInsecureInCluster, interval, token, pubkey}
otel: {<<: *workload, existingConfigMap, config, clickhouse, gatewayToken}
kong: {enabled, pluginName, config, killSwitch, mirrorToShadow}

networkPolicy:
  enabled:
  dnsNamespaceSelector:
  dnsCIDRs:
  dnsPorts:
  metricsFrom:
  aws:
  # The chart adds the runners to these two.
  ingressFrom: {server, shadow, proxy, otel}
  egress: {server, shadow, proxy, otel}
  databaseEgress: &target {to, ports}
  controllerEgress: {clickhouse: *target, git: *target, webhook: *target}

serviceMonitor: &monitor
  {enabled, interval, scrapeTimeout, labels, honorLabels, metricRelabeling, namespace,
   namespaceSelector, tlsConfig}
monitoring:
  serviceMonitor: *monitor
  podMonitoring: {enabled, interval, additionalLabels, metricRelabeling, tlsConfig}
  prometheusRule:
    {enabled, skipCapabilityCheck, labels, additionalLabels, annotations, namespace,
     additionalRuleLabels, disabledAlerts,
     rules: {reconciliationStuck: &rule {for, runbookUrl, durationSeconds},
             reconciliationTimeout: *rule}}
  dashboards: &dashboards {enabled, namespace, label, labelValue, annotations}
  dashboard: *dashboards
  tracing: {enabled, serviceName, otlpEndpoint, otlpProtocol, sampler, samplerArg, propagators}
