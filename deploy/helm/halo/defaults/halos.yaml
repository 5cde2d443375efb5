# What `compat: halos` adds to common.yaml.
podSecurityContext: {runAsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
securityContext: {runAsNonRoot: true}
podAntiAffinity: {enabled: true}
topologySpread: {enabled: true}
networkPolicy: {enabled: true}
policy:
  gitSync: {repo: https://git.example.com/policy.git}
proxy: {enabled: true}
server:
  port: 8080
  service: {port: 80}
  metrics: {enabled: false, port: 9092}
  persistence: {enabled: true}
  fleetToken: {existingSecret: halos-fleet-token}
  sessionKey: {existingSecret: halos-session}
  portal: {baseURL: https://halos.example.com}
  pdb: {maxUnavailable: 1}
  autoscaling:
    minReplicas: 2
    maxReplicas: 6
    targetCPUUtilizationPercentage: 70
    scaleDownStabilizationSeconds: 300
