renewals_test = executable('renewals_test', files('sql_copies.cc', 'twins_test.cc'),
  override_options: unoptimised,
  cpp_args: '-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"',
  dependencies: [engine_support_dep, memory_dep, mirror_dep, engine_postgres_dep,
                 postgres_support_dep, server_dep])
test('renewals', renewals_test, protocol: 'gtest', suite: 'postgres', timeout: 120)
