# Texts that YAML, a shell or Kubernetes would take for something else.
fullnameOverride: odd
halo: {checkEgress: false}
labels: {team: "true"}
policy:
  gitSync:
    repo: "https://git.example.com/it's \"$(HOME)\"; `exit 1` #.git"
    ref: "1.10"
    auth: {type: token, existingSecret: "123", username: "a: {b}, $(HOME)"}
server:
  proposals: {enabled: true}
  verdictsPath: "/tmp/a: b #$(PATH).json"
  portal: {supportURL: "https://help.example.com/?a=1&b=<2>"}
  controller:
    enabled: true
    clickhouse: {url: "http://localhost:8123", database: "no"}
    policyRepo: {enabled: true}
  args: [-interval=2m]
shadow:
  enabled: true
  pairKey: {existingSecret: pairs}
  budgetUSD: 2500000
  retention: 0
  priceIn: 0.25
