# Real server processes over files and Postgres.
e2e_test = executable('e2e_test',
  files('crash_test.cc', 'day_test.cc', 'fleet.cc', 'order_test.cc', 'readme_test.cc',
        'state.cc', 'storm_test.cc', 'tracing_test.cc', 'watch_test.cc', 'watcher.cc'),
  override_options: unoptimised,
  cpp_args: '-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"',
  dependencies: [collector_support_dep, server_support_dep, json_dep, engine_sqlite_dep,
                 engine_postgres_dep, curl_dep])
test('e2e', e2e_test, protocol: 'gtest', suite: ['e2e', 'servers'], is_parallel: false,
  timeout: 1200, depends: [halo_server, halo])

# The behaviour cases over HTTP, and the program as people start it.
e2e_api_test = executable('e2e_api_test',
  files('cases_test.cc', 'credentials_test.cc', 'halo_server_test.cc', 'issuer_test.cc',
        'lifecycle_test.cc', 'nginx_test.cc', 'spare_databases_test.cc'),
  override_options: unoptimised,
  dependencies: [cases_dep, server_support_dep])
test('e2e_api', e2e_api_test, protocol: 'gtest', suite: ['e2e', 'quick', 'servers'],
  is_parallel: false, timeout: 600, depends: [halo_server, halo],
  # CI runs each case on files, and in its hardest set-up on Postgres.
  env: {'HALO_TEST_LONG': 'Http/*/postgres:Http/*/postgres_*:Http/*/replicas'})
