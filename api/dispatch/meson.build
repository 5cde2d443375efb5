# What stands between the router and the routes: lanes, parking, credentials, readiness.
dispatch_lib = static_library('dispatch',
  files('admission.cc', 'caller.cc', 'compaction.cc', 'cursor.cc', 'dispatcher.cc',
        'idempotency.cc', 'look_back.cc', 'order_time.cc', 'parameters.cc', 'park.cc', 'past.cc',
        'readiness.cc', 'recent.cc', 'snapshots.cc', 'store.cc', 'sweeper.cc', 'ticker.cc',
        'workers.cc'),
  include_directories: root_inc,
  dependencies: [pch_dep, engine_dep, http_dep, identity_dep, projections_dep, schemas_dep])
dispatch_dep = declare_dependency(link_with: dispatch_lib, include_directories: root_inc,
  dependencies: [engine_dep, http_dep, identity_dep, projections_dep, schemas_dep])
