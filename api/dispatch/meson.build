# What stands between the router and the routes: lanes, parking, credentials, readiness.
dispatch_lib = static_library('dispatch',
  files('admission.cc', 'body.cc', 'caller.cc', 'commit.cc', 'cursor.cc', 'dispatcher.cc',
        'idempotency.cc', 'mutation.cc', 'parameters.cc', 'past.cc', 'readiness.cc', 'recent.cc',
        'seal.cc', 'snapshots.cc', 'store.cc', 'store_response.cc', 'ticker.cc', 'workers.cc',
        'gcm.cc', 'leader_job.cc'),
  capability_sources, maintenance_sources,
  include_directories: root_inc, link_with: version_lib,
  dependencies: [pch_dep, engine_dep, http_dep, identity_dep, projections_dep, schemas_dep])
dispatch_dep = declare_dependency(link_with: dispatch_lib, include_directories: root_inc,
  dependencies: [engine_dep, http_dep, identity_dep, projections_dep, schemas_dep])
