kind: Halos
org: acme
identity:
  issuer: ISSUER
  clientID: halo
  adminGroups: [admin]
  roles: {viewer: [viewer], operator: [operator], approver: [approver], auditor: [auditor]}
selfService:
  enabled: true
  launchers: [laptop, codespaces]
  requestable: [mcp-server, ring-opt-in, model]
  catalog:
    - {name: tickets, url: "https://tickets.example.com/mcp"}
