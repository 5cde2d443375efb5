# The keys of Halos' chart at its releases 0.4.0 and 0.8.1, by what Halo's chart does with them.
# The test gives a key without a value a text of its own. Other values stand once in this file.
# forgeBaseURL and disabledAlerts have tests of their own.

# Each item is rendered over the first, because some keys exclude each other.
obeyed:
  - fullnameOverride:
    global: {imagePullSecrets: [{name}]}
    image: {pullPolicy: Never}
    imagePullSecrets: [{name}]
    serviceAccount: {create: true, name, annotations: {note}}
    podSecurityContext:
      {runAsNonRoot: true, runAsUser: 7001, runAsGroup: 7002, fsGroup: 7003, seccompProfile: {type}}
    securityContext:
      {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, runAsNonRoot: true,
       capabilities: {drop: [~]}}
    topologySpread: {enabled: true, maxSkew: 7004, whenUnsatisfiable, topologyKeys: [~]}
    policy:
      gitSync:
        {repo, ref, depth: 7005, period, image: {registry, repository, tag},
         auth: {type: token, existingSecret, username},
         resources: &resources {requests: {cpu, memory}, limits: {memory}}}
    server:
      <<: &pod
        {enabled: true, args: [~], extraEnv: [{name}], resources: *resources, nodeSelector: {zone},
         tolerations: [{key}], podAnnotations: {note},
         persistence: {enabled: true, size, storageClass, accessModes: [~]}}
      port: 7006
      extraVolumes: [{name}]
      extraVolumeMounts: [{name}]
      policySubdir:
      verdictsPath:
      trustedProxyCIDRs:
      fleetToken: &secret {existingSecret, key}
      sessionKey: *secret
      oidcClientSecret: *secret
      session: {ttl: 131h, idleTimeout: 37m}
      serviceTokens: {maxTTL: 701h}
      portal: {baseURL}
      proposals: {enabled: true}
      killSwitch: {existingSecret, signingKey, gatewayToken}
      gatewayTokens: {existingSecret, killswitch, posture, budget, directory}
      metrics: {enabled: true, port: 7007}
      audit: {export: {sinks: [{name}]}}
      retention: {fleetReports: 702h, requests: 703h, devices: 704h, audit: 905h, interval: 706m}
      auditSigning: {keyURI, checkpointInterval: 707m}
      controller:
        enabled: true
        interval: 708m
        clickhouse: {url, database, existingSecret, userKey, passwordKey}
        notify: {slack: *secret, webhook: {existingSecret, urlKey, secretKey}}
        policyRepo: {enabled: true, subdir, base, ghToken: *secret}
      service: {type, port: 7008, annotations: {note}}
      pdb: {enabled: true, maxUnavailable: 7009}
      ingress: {enabled: true, className, annotations: {note}, hosts: [~], tls: [{secretName}]}
    shadow:
      <<: *pod
      port: 7010
      listen:
      token: *secret
      upstreamHeaders: *secret
      pairKey: *secret
      policy: {existingConfigMap, key}
      retention:
      queue: 7011
      workers: 7012
      budgetUSD: 7013
      priceIn: 7014
      priceOut: 7015
      metricsListen: ":7016"
      service: {type, port: 7017, annotations: {note}}
      pdb: {enabled: true, maxUnavailable: 7018}
    networkPolicy:
      enabled: true
      dnsNamespaceSelector: {kubernetes.io/metadata.name}
      ingressFrom: {server: &peers [{ipBlock: {cidr}}], shadow: *peers}
      metricsFrom: *peers
      egress: {server: [{to: *peers}], shadow: [{to: *peers}]}
      controllerEgress: {clickhouse: &target {to: *peers, ports: [~]}, git: *target, webhook: *target}
    serviceMonitor: {enabled: true, interval, labels: {note}}
    monitoring:
      prometheusRule:
        {enabled: true, skipCapabilityCheck: true, labels: {note}, annotations: {note}, namespace,
         additionalRuleLabels: {note}}
      dashboards: {enabled: true, namespace, label, labelValue, annotations: {note}}
  - global: {imageRegistry}
    policy: {gitSync: {image: {digest: "sha256:7019701970197019701970197019701970197019701970197019701970197019"}}}
    server:
      affinity: {note}
      persistence: {existingClaim}
      controller:
        policyRepo: {forge: gitlab, gitlabToken: *secret}
    shadow: {affinity: {note}, persistence: {existingClaim}, policy: {source: gitSync, gitSyncPath}}
  - shadow: {policy: {existingConfigMap: "", key: ""}}
    proxy: {killSwitch: {enabled: true}, policy: {key, snapshot}}
  - shadow: {policy: {existingConfigMap: ""}}
    proxy: {enabled: true, policy: {existingConfigMap}}
  - proxy: {policy: {source: gitSync, gitSyncPath}}
  - podAntiAffinity: {enabled: true, mode: required, topologyKey}
    networkPolicy: {databaseEgress: *target}
    server:
      replicas: 7020
      persistence: {enabled: false}
      database:
        {existingSecret, key, autoMigrate: true, leaseTTL: 709s, maxConns: 173, insecureTLS: true,
         migrateJob: {enabled: true, existingSecret, key}}
    shadow:
      replicas: 7021
      persistence: {enabled: false}
      database: {existingSecret, key, autoMigrate: true, budgetScope, insecureTLS: true}
  - networkPolicy: {databaseEgress: *target}
    server:
      persistence: {enabled: false}
      database: {existingSecret}
      autoscaling:
        {enabled: true, minReplicas: 7022, maxReplicas: 7023, targetCPUUtilizationPercentage: 7024,
         targetMemoryUtilizationPercentage: 7025, scaleDownStabilizationSeconds: 7026}
    shadow:
      persistence: {enabled: false}
      database: {existingSecret}
      autoscaling:
        {enabled: true, minReplicas: 7027, maxReplicas: 7028, targetCPUUtilizationPercentage: 7029,
         targetMemoryUtilizationPercentage: 7030, scaleDownStabilizationSeconds: 7031}

refused:
  server:
    breakGlass: {enabled: true, existingSecret}
    oidc: {entraGraphURL}
    saml: {existingSecret}
    auditSigning: {previousPublicKeys: {existingSecret}, enableAtHead: 12}
    controller:
      notify:
        {slack: {events}, webhook: {events}, teams: {existingSecret}, pagerduty: {existingSecret}}
      policyRepo: {forge}

# In Halos these do nothing, unless a refused key is set.
idle:
  nameOverride:
  server:
    breakGlass: {key, user, allowedCIDRs}
    saml:
      {keyKey, certKey, idpMetadataKey, idpMetadataURL, entityID, userAttribute, groupsAttribute,
       allowIdPInitiated: true}
    auditSigning: {previousPublicKeys: {keys: [~]}}
    controller: {notify: {teams: {key, events}, pagerduty: {key, url, events}}}

# These name Halos' images, or describe the objects that a move keeps as they are.
not_ours:
  image: {registry}
  server: {image: &image {registry, repository, tag, digest: ""}, controller: {policyRepo: {image: *image}}}
  shadow: {image: *image}
  networkPolicy: {ingressFrom: {proxy, otel}, egress: {proxy, otel}, aws}
  proxy:
    {image: *image, replicas, port, args, adminPort, extraEnv, extraVolumes, extraVolumeMounts,
     config, serviceAccount, telemetry, shadow, terminationGracePeriodSeconds, preStopSleepSeconds,
     service: {type, port, annotations}, resources, pdb: {enabled, maxUnavailable},
     autoscaling: &scaling
       {enabled, minReplicas, maxReplicas, targetCPUUtilizationPercentage,
        targetMemoryUtilizationPercentage, scaleDownStabilizationSeconds},
     nodeSelector, tolerations, affinity, podAnnotations, ingress,
     killSwitch: {url, allowInsecureInCluster, interval, token, pubkey}}
  otel:
    {enabled, image: *image, replicas, existingConfigMap, config, clickhouse, gatewayToken,
     service: {type}, resources, pdb: {enabled, maxUnavailable}, autoscaling: *scaling,
     nodeSelector, tolerations, affinity, podAnnotations}
  kong: {enabled, pluginName, config, killSwitch, mirrorToShadow}
