apiVersion: halos.dev/v1
kind: Profile
name: base
harnesses:
  claude-code: {version: 2.1.0}
models: {default: default, allowed: [default]}
permissions: {mode: default, disableBypass: true, deny: ["Read(.env)"]}
---
apiVersion: halos.dev/v1
kind: Profile
name: next
extends: base
harnesses:
  claude-code: {version: 2.2.0}
