# The defaults under either `compat`. A setting with two names is listed under the first of its pair
# in synonyms.yaml.
global: {imageRegistry: "", imagePullSecrets: []}
image: {pullPolicy: IfNotPresent}
imagePullSecrets: []
labels: {}
serviceAccount: {create: true, name: "", annotations: {}}
podSecurityContext: {runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532}
securityContext:
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
  readOnlyRootFilesystem: true
podAntiAffinity: {enabled: false, mode: preferred, topologyKey: kubernetes.io/hostname}
topologySpread:
  enabled: false
  topologyKeys: [topology.kubernetes.io/zone, kubernetes.io/hostname]
  maxSkew: 1
  whenUnsatisfiable: ScheduleAnyway
strategy:
  type: RollingUpdate
  rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
# This covers a preStop hook of 5 s, the shutdown delay of 5 s, 20 s of draining and the exit.
terminationGracePeriodSeconds: 45

config:
  existingConfigMap: ""
  entities: []
ports: {}
validationSchema: {enabled: false, existingConfigMap: "", content: ""}

database:
  external: {enabled: false, secretName: ""}
  postgresql:
    enabled: false
    image: docker.io/library/postgres:14.24
    port: 5432
    database: hyperfleet
    user: hyperfleet
    # If it is empty, the chart makes one up.
    password: ""
    persistence: {enabled: true, size: 1Gi, storageClass: ""}
    resources:
      requests: {cpu: 100m, memory: 128Mi}
      limits: {cpu: 500m, memory: 512Mi}

policy:
  gitSync:
    repo: ""
    ref: main
    depth: 1
    period: 30s
    auth: {type: none, existingSecret: "", username: git}
    image: {registry: registry.k8s.io, repository: git-sync/git-sync, tag: v4.4.0}
    resources:
      requests: {cpu: 10m, memory: 32Mi}
      limits: {memory: 128Mi}

server:
  enabled: true
  replicas: 1
  autoscaling: {enabled: false}
  pdb: {enabled: false}
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}
  service: {type: ClusterIP}
  ingress: {enabled: false, hosts: [halos.example.com]}
  persistence: {enabled: false, size: 5Gi, accessModes: [ReadWriteOnce]}
  database:
    existingSecret: ""
    key: url
    migrateJob: {enabled: false, existingSecret: "", key: url}
  portal: {}
  audit: {}
  proposals: {enabled: false}
  fleetToken: {key: token}
  sessionKey: {key: session-key}
  oidcClientSecret: {key: client-secret}
  killSwitch: {signingKey: signing-key, gatewayToken: gateway-token}
  gatewayTokens: {}
  controller:
    enabled: false
    interval: 5m
    clickhouse: {userKey: username, passwordKey: password}
    notify:
      slack: {key: url}
      webhook: {urlKey: url, secretKey: secret}
    policyRepo: {enabled: false, base: main, ghToken: {key: token}}

shadow:
  enabled: false
  replicas: 1
  autoscaling:
    enabled: false
    minReplicas: 2
    maxReplicas: 6
    targetCPUUtilizationPercentage: 70
    scaleDownStabilizationSeconds: 300
  pdb: {enabled: false, maxUnavailable: 1}
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}
  listen: 0.0.0.0
  port: 8090
  metricsListen: ":9091"
  service: {type: ClusterIP, port: 8090}
  persistence: {enabled: true, size: 10Gi, accessModes: [ReadWriteOnce]}
  database: {existingSecret: "", key: url, budgetScope: default}
  policy: {}
  token: {existingSecret: halos-halo-shadow, key: token}
  upstreamHeaders: {key: upstream-headers.yaml}
  pairKey: {key: pair-key}
  budgetUSD: 50

# The chart runs none of these three. halo-shadow shares the gateway's policy, and the network
# policies admit the gateway's pods.
proxy:
  enabled: false
  killSwitch: {enabled: false}
  policy: {source: configMap, key: gateway.compiled.json, gitSyncPath: gateway.compiled.json, snapshot: "{}"}
otel: {enabled: false}
kong: {enabled: false, pluginName: halo-kong}

networkPolicy:
  enabled: false
  dnsNamespaceSelector: {kubernetes.io/metadata.name: kube-system}
  dnsCIDRs: []
  dnsPorts: [53]
  metricsFrom:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
  ingressFrom: {}
  egress: {}
  databaseEgress: {to: [], ports: [5432]}
  controllerEgress:
    clickhouse: {to: [], ports: [8123]}
    git: {to: [], ports: [443, 22]}
    webhook: {to: [], ports: [443]}

serviceMonitor: {enabled: false, interval: 30s}
monitoring:
  podMonitoring: {enabled: false, interval: 30s, tlsConfig: {insecureSkipVerify: false}}
  prometheusRule:
    enabled: false
    rules: {reconciliationStuck: {}, reconciliationTimeout: {}}
  dashboards: {enabled: false, label: grafana_dashboard, labelValue: "1"}
  tracing:
    enabled: false
    serviceName: hyperfleet-api
    otlpEndpoint: ""
    otlpProtocol: grpc
    sampler: parentbased_traceidratio
    samplerArg: "1.0"
    propagators: tracecontext,baggage
