# The user's ConfigMap, and a database that only the user's variables name.
config: {existingConfigMap: settings, database: {ssl: {mode: disable}}}
database:
  postgresql: {enabled: false}
lifecycle: null
strategy: {type: Recreate}
extraEnv:
  - {name: HYPERFLEET_DATABASE_HOST, value: db}
  - {name: HYPERFLEET_DATABASE_NAME, value: halo}
  - {name: HYPERFLEET_DATABASE_USERNAME, value: owner}
  - name: HYPERFLEET_DATABASE_PASSWORD
    valueFrom: {secretKeyRef: {name: database, key: db.password}}
