apiVersion: halos.dev/v1
kind: Gateway
name: acme-gateway
baseURL: https://gateway.example.com
upstreams: {main: {url: "https://models.example.com", kind: anthropic}}
models:
  default: {upstream: main, model: small-1}
  large: {upstream: main, model: large-1}
---
apiVersion: halos.dev/v1
kind: Profile
name: base
harnesses: {claude-code: {version: 2.1.0}}
models: {default: default, allowed: [default]}
---
apiVersion: halos.dev/v1
kind: Ring
name: team
order: 0
profile: base
membership: {groups: [platform]}
---
apiVersion: halos.dev/v1
kind: Ring
name: canary
order: 1
profile: base
membership: {percent: 5}
---
apiVersion: halos.dev/v1
kind: Ring
name: ga
order: 2
profile: base
membership: {default: true}
---
apiVersion: halos.dev/v1
kind: Experiment
name: opus-canary
type: canary
axis: traffic
status: running
rings: [team, canary, ga]
variants:
  - {name: control, weight: 90, control: true}
  - {name: treatment, weight: 10, routes: {default: {upstream: main, model: large-1}}}
metrics: {primary: {metric: error_rate, direction: decrease}}
stopping: {method: msprt, alpha: 0.05, minSamples: 100}
---
apiVersion: halos.dev/v1
kind: Toggle
name: github-mcp
owner: platform
expires: 2999-01-01
axis: client
rules:
  - {name: half, percent: 50}
client: {harnesses: {claude-code: {env: {USE_GITHUB: "1"}}}}
