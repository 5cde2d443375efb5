# A policy under which Halos' recorded reads get their answers. Its first document is the root.
# recorded_test.cc adds the experiments, toggles and rollouts, which the answers repeat.
kind: Halos
org: acme-corp
identity:
  adminGroups: [ai-platform]
  roles: {viewer: [viewer], operator: [oncall], approver: [lead], auditor: [auditor]}
selfService:
  enabled: true
  launchers: [devcontainer, codespaces, laptop]
  requestable: [mcp-server, ring-opt-in, harness, model]
  catalog: [{name: linear, url: "https://mcp.linear.app/sse"}]
governance:
  freezes:
    - name: ga-weekend
      reason: $REASON
      timezone: America/New_York
      scope: {rings: [ring3-ga]}
      weekly: {from: "Fri 18:00", to: "Mon 06:00"}
  approvals:
    - {name: two, scope: {rings: [ring3-ga]}, quorum: 2, groups: [ai-platform, lead]}
---
apiVersion: halos.dev/v1
kind: Gateway
name: gateway
baseURL: https://gateway.example.com
protocols: {claude-code: anthropic-messages, codex: openai-responses, gemini-cli: gemini}
upstreams:
  orchestrator: {url: "https://a.example.com", kind: anthropic}
  anthropic-direct: {url: "https://b.example.com", kind: anthropic}
  openai: {url: "https://c.example.com", kind: openai}
  gemini: {url: "https://d.example.com", kind: gemini}
models:
  default: {upstream: orchestrator, model: m1}
  haiku: {upstream: orchestrator, model: m2}
  sonnet: {upstream: orchestrator, model: m3}
  opus: {upstream: orchestrator, model: m4}
  codex-default: {upstream: openai, model: m5}
  gemini-default: {upstream: gemini, model: m6}
budgets:
  - {name: per-user, scope: user, window: month, action: enforce, limitUSD: 5, alertAt: [0.8]}
  - name: payments
    scope: group
    groups: [payments-eng]
    window: week
    action: warn
    limitTokens: 9000000
    alertAt: [0.8]
  - name: org
    scope: org
    window: rolling
    period: 24h
    action: warn
    limitUSD: 1000
    alertAt: [0.8]
  - name: ring
    scope: ring
    rings: [ring3-ga]
    window: day
    action: warn
    limitUSD: 100
    alertAt: [0.8]
---
apiVersion: halos.dev/v1
kind: Profile
name: engineering
harnesses:
  claude-code: {version: 2.1.280}
  codex: {version: 0.99.0, model: codex-default}
  gemini-cli: {version: 0.34.0, model: gemini-default}
models:
  default: sonnet
  allowed: [codex-default, gemini-default, haiku, opus, sonnet] # Halos sorts them; Halo does not.
  enforce: true
permissions: {sandbox: workspace-write}
mcp:
  servers:
    - {name: acme-docs, url: "https://docs.example.com"}
    - {name: acme-tickets, url: "https://tickets.example.com"}
---
apiVersion: halos.dev/v1
kind: Profile
name: engineering-next
extends: engineering
harnesses:
  claude-code: {version: 2.1.312}
  codex: {version: 0.100.0}
  gemini-cli: {version: 0.35.0}
---
{apiVersion: halos.dev/v1, kind: Ring, name: ring0-harness-team, order: 0,
 profile: engineering-next, membership: {groups: [ai-platform]}}
---
{apiVersion: halos.dev/v1, kind: Ring, name: ring1-canary, order: 1, profile: engineering,
 membership: {percent: 5, optIn: true}}
---
{apiVersion: halos.dev/v1, kind: Ring, name: ring2-early, order: 2, profile: engineering,
 membership: {percent: 25}}
---
{apiVersion: halos.dev/v1, kind: Ring, name: ring3-ga, order: 3, profile: engineering,
 membership: {default: true}}
