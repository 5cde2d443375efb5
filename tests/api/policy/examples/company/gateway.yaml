apiVersion: halos.dev/v1
kind: Gateway
name: acme
baseURL: https://ai.example.com
upstreams:
  main: {url: "https://models.example.com", kind: anthropic}
models:
  default: {upstream: main, model: medium-1}
  large: {upstream: main, model: large-1}
pricing:
  medium-1: {inputPerMTok: 3, outputPerMTok: 15, cacheReadPerMTok: 0.3}
  large-1:
    inputPerMTok: 15
    outputPerMTok: 75
budgets:
  - {name: company, scope: org, window: month, limitUSD: 20000, action: warn}
  - name: each-user
    scope: user
    window: rolling
    period: 24h
    limitUSD: 50
    limitTokens: 2000000
    action: enforce
  - name: outside
    scope: group
    groups:
      - contractors
      - interns
    rings: [early, stable]
    window: week
    limitUSD: 400
    action: enforce
