apiVersion: halos.dev/v1
kind: Toggle
name: docs-search
description: Lets the agent search the internal documentation.
owner: platform
expires: 2036-01-01
axis: client
rules:
  - {name: early-half, rings: [team, early], percent: 50}
client:
  harnesses:
    claude-code: {env: {DOCS_SEARCH: "1"}}
