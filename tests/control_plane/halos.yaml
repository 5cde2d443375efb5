kind: Halos
org: acme
identity:
  adminGroups: [admins]
  roles: {viewer: [viewers], operator: [operators], approver: [approvers], auditor: [auditors]}
selfService:
  enabled: true
  launchers: [laptop]
  enrollmentTTLSeconds: 900
