apiVersion: halos.dev/v1
kind: Ring
name: team
order: 0
profile: next
membership:
  users: [operator]
  groups: [platform]
---
apiVersion: halos.dev/v1
kind: Ring
name: early
order: 1
profile: next
membership:
  percent: 25
  optIn: true
---
apiVersion: halos.dev/v1
kind: Ring
name: stable
order: 2
profile: base
membership:
  default: true
