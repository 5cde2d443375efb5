apiVersion: halos.dev/v1
kind: Experiment
name: medium-2
type: canary
axis: traffic
status: running
rings: [team, early]
variants:
  - {name: control, weight: 90, control: true}
  - {name: medium-2, weight: 10, routes: {default: {upstream: main, model: medium-2}}}
metrics:
  primary: {metric: error_rate, direction: decrease}
stopping: {method: msprt, alpha: 0.05, minSamples: 500}
