# An issuer of tokens, the user's schemas of specs, and an autoscaler.
database:
  postgresql: {enabled: false}
  external: {enabled: true, secretName: database}
config:
  database: {ssl: {mode: require}}
  server:
    jwt:
      enabled: true
      configs:
        - issuer_url: https://sso.example.com
          jwk_cert_url: https://sso.example.com/keys
          audience: halo
validationSchema:
  enabled: true
  content: |
    openapi: 3.0.0
    info: {title: Specs, version: "1"}
    paths: {}
    components:
      schemas:
        ClusterSpec: {type: object, required: [zone]}
        NodePoolSpec: {type: object}
autoscaling: {enabled: true, minReplicas: 2, maxReplicas: 4}
podDisruptionBudget: {enabled: true}
