# Capabilities use this framework for their routes.
dispatch_lib = static_library('dispatch', replica_sources, access_sources,
  files('answer_compression.cc', 'blocking_routes.cc', 'client_lease.cc', 'commit.cc',
        'dispatcher.cc', 'dispatcher_routes.cc', 'event_feed.cc', 'idempotency.cc', 'intent.cc',
        'job.cc', 'job_steps.cc', 'kind_catalog.cc', 'listing.cc', 'masked_answers.cc',
        'mutation.cc', 'parameters.cc', 'parking.cc', 'pending_writes.cc', 'places.cc',
        'read_job.cc', 'read_runner.cc', 'report_masks.cc', 'store_response.cc',
        'write_runner.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, link_with: version_lib,
  dependencies: [pch_dep, engine_dep, http_dep, identity_dep, lz4_dep, projections_dep,
                 schemas_dep, spec_schema_dep])
dispatch_dep = declare_dependency(link_with: dispatch_lib, include_directories: root_inc,
  dependencies: [engine_dep, http_dep, identity_dep, projections_dep, schemas_dep, spec_schema_dep])
