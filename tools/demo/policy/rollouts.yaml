apiVersion: halos.dev/v1
kind: Rollout
name: medium-2-upgrade
axis: traffic
status: active
step: tenth
experiment: medium-2
change: {alias: default}
steps:
  - {name: tenth, strategy: canary, percent: 10, bake: 24h, minSamples: 500}
  - {name: half, strategy: canary, percent: 50, bake: 2d, gates: {approval: true}}
