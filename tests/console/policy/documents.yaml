apiVersion: halos.dev/v1
kind: Gateway
name: acme
baseURL: https://gateway.example.com
upstreams:
  main: {url: "https://models.example.com", kind: anthropic}
models:
  smart: {upstream: main, model: smart-1}
  large: {upstream: main, model: large-1}
budgets:  # Rolling windows cannot reset during a test.
  - {name: company, scope: org, window: rolling, period: 168h, limitUSD: 10000, action: warn}
  - {name: daily, scope: user, window: rolling, period: 24h, limitUSD: 50, limitTokens: 2000000,
     action: enforce}
  - {name: rings, scope: ring, window: month, limitUSD: 4000, action: warn}
---
apiVersion: halos.dev/v1
kind: Profile
name: base
harnesses: {claude-code: {version: 2.1.0}}
models: {default: smart, allowed: [smart]}
permissions: {sandbox: workspace-write, deny: ["Read(.env)"]}
---
apiVersion: halos.dev/v1
kind: Ring
name: team
order: 0
profile: base
membership:
  groups: [admin]
---
apiVersion: halos.dev/v1
kind: Ring
name: beta
order: 1
profile: base
membership:
  groups: [beta]
  optIn: true
---
apiVersion: halos.dev/v1
kind: Ring
name: stable
order: 2
profile: base
membership:
  default: true
---
apiVersion: halos.dev/v1
kind: Experiment
name: smart-next
type: canary
axis: traffic
status: running
rings: [beta]
variants:
  - {name: control, weight: 75, control: true}
  - {name: treatment, weight: 25, routes: {smart: {upstream: main, model: smart-2}}}
metrics:
  primary: {metric: halo.edit.accept_rate, direction: increase}
  guardrails:
    - {metric: halo.api.error_rate, direction: decrease, maxRegression: 0.05}
    - {metric: halo.latency.p95_ms, direction: decrease, maxRegression: 0.1}
stopping: {method: msprt, alpha: 0.05, minSamples: 500, maxDays: 14, maxSpendUSD: 500}
---
apiVersion: halos.dev/v1
kind: Experiment
name: long-context-search-for-very-large-repositories-in-all-regions
type: shadow
axis: traffic
status: draft
rings: [stable]
sampleRate: 0.02
variants:
  - {name: control, weight: 1, control: true}
  - {name: treatment, weight: 1, routes: {smart: {upstream: main, model: large-1}}}
metrics: {primary: {metric: halo.eval.judge.score, direction: increase}}
stopping: {method: fixed}
---
apiVersion: halos.dev/v1
kind: Rollout
name: smart-everyone
axis: traffic
status: active
step: quarter
experiment: smart-next
change: {alias: smart}
steps:
  - {name: few, strategy: canary, percent: 5, bake: 24h, minSamples: 200}
  - name: quarter
    strategy: canary
    percent: 25
    bake: 24h
    gates: {guardrails: [{metric: halo.api.error_rate, direction: decrease, maxRegression: 0.02}]}
  - {name: half, strategy: canary, percent: 50, bake: 2d, gates: {approval: true}}
---
apiVersion: halos.dev/v1
kind: Toggle
name: web-search
description: Lets agents search the web.
owner: dev-tools
expires: 2099-01-01
axis: client
rules:
  - name: testers
    rings: [beta]
    percent: 100
client: {harnesses: {claude-code: {env: {WEB_SEARCH: "1"}}}}
---
apiVersion: halos.dev/v1
kind: Toggle
name: github-mcp
description: Opens issues from answers.
owner: dev-tools
expires: 2099-01-01
axis: client
default: true
client: {harnesses: {claude-code: {env: {GITHUB_MCP: "1"}}}}
---
apiVersion: halos.dev/v1
kind: Toggle
name: plan-first
description: "Asks for a plan. <img src=x onerror=alert(1)>"
owner: dev-tools
expires: 2020-01-01
axis: client
default: false
client: {harnesses: {claude-code: {env: {PLAN_FIRST: "1"}}}}
