# One replica on a volume behind an Ingress, with pull requests, the controller and halo-shadow.
policy:
  gitSync:
    repo: git@git.example.com:acme/policy.git
    auth: {type: ssh, existingSecret: deploy-key}
server:
  policySubdir: policy
  trustedProxyCIDRs: 10.77.0.0/16
  ingress:
    enabled: true
    className: public
    hosts: [halo.example.com]
    tls: [{secretName: public-tls, hosts: [halo.example.com]}]
  metrics: {enabled: true}
  oidcClientSecret: {existingSecret: login}
  killSwitch: {existingSecret: kill-key}
  proposals: {enabled: true}
  controller:
    enabled: true
    clickhouse: {url: "https://clickhouse.evidence.svc:8123", existingSecret: evidence}
    notify:
      slack: {existingSecret: halos-slack}
      webhook: {existingSecret: halos-webhook}
    policyRepo: {enabled: true, ghToken: {existingSecret: forge}}
proxy:
  killSwitch: {enabled: true}
  policy: {source: gitSync}
shadow:
  enabled: true
  pairKey: {existingSecret: pairs}
  upstreamHeaders: {existingSecret: upstreams}
serviceMonitor: {enabled: true}
networkPolicy:
  ingressFrom:
    server: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: edge}}}]
  egress:
    server: [{to: [{ipBlock: {cidr: 192.0.2.0/24}}], ports: [{protocol: TCP, port: 22}]}]
    shadow:
      - {to: [{ipBlock: {cidr: 198.51.100.0/24}}], ports: [{protocol: TCP, port: 443}]}
      - {to: [{ipBlock: {cidr: 192.0.2.0/24}}], ports: [{protocol: TCP, port: 22}]}
  controllerEgress:
    clickhouse: {to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: evidence}}}]}
    git: {to: [{ipBlock: {cidr: 192.0.2.0/24}}]}
    webhook: {to: [{ipBlock: {cidr: 203.0.113.0/24}}]}
