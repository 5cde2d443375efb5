kind: Database
plural: databases
required_adapters: [provisioner]
deletion_delay: 1h
schema:
  type: object
  additionalProperties: false
  properties:
    connections: {type: integer, minimum: 1, maximum: 50, default: 10}
---
kind: DatabaseUser
plural: databaseusers
parent_kind: Database
on_parent_delete: cascade
required_adapters: [accounts]
