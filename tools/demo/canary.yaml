apiVersion: halos.dev/v1
kind: Experiment
name: large-2
type: canary
axis: traffic
status: running
rings: [stable]
variants:
  - {name: control, weight: 80, control: true}
  - {name: large-2, weight: 20, routes: {large: {upstream: main, model: large-2}}}
metrics:
  primary: {metric: halo.edit.accept_rate, direction: increase}
  guardrails:
    - {metric: halo.latency.p95_ms, direction: decrease, maxRegression: 0.15}
    - {metric: halo.api.error_rate, direction: decrease, maxRegression: 0.05}
stopping: {method: msprt, alpha: 0.05, minSamples: 30}
