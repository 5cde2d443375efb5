apiVersion: halos.dev/v1
kind: Gateway
name: example-gateway
baseURL: https://gateway.example.com
upstreams:
  main: {url: "https://models.example.com", kind: anthropic}
models:
  default: {upstream: main, model: medium-1}
  large: {upstream: main, model: large-1}
budgets:
  - {name: company, scope: org, window: month, limitUSD: 20000, action: warn}
  - {name: each-user, scope: user, window: day, limitUSD: 50, action: enforce}
