# Capabilities use this framework for routes, flags, credentials, the store and background work.
dispatch_lib = static_library('dispatch', files('answer_compression.cc', 'catch_up.cc'),
  files('cache_folder.cc', 'dispatcher_routes.cc'),
  files('admission.cc', 'caller.cc', 'commit.cc', 'cursor.cc', 'dispatcher.cc',
        'event_feed.cc', 'flag.cc', 'idempotency.cc', 'intent.cc', 'leader_job.cc', 'listing.cc',
        'mutation.cc', 'parameters.cc', 'past.cc', 'readiness.cc', 'recent.cc', 'seal.cc',
        'store.cc', 'store_identity.cc', 'store_response.cc', 'workers.cc'),
  files('authorization.cc', 'client_lease.cc', 'kind_catalog.cc', 'pending_writes.cc',
        'masked_answers.cc', 'parking.cc', 'places.cc', 'visibility.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, link_with: version_lib,
  dependencies: [pch_dep, runtime_dep, http_dep, identity_dep, lz4_dep, projections_dep,
                 schemas_dep, spec_schema_dep])
dispatch_dep = declare_dependency(link_with: dispatch_lib, include_directories: root_inc,
  dependencies: [runtime_dep, http_dep, identity_dep, projections_dep, schemas_dep, spec_schema_dep])
