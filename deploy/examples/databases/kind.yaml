kind: Database
plural: databases
required_adapters: [provisioner]
verified_reports: true
deletion_delay: 1h
schema:
  type: object
  additionalProperties: false
  properties:
    connections: {type: integer, minimum: 1, maximum: 50, default: 10}
