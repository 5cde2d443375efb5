# Real servers, a real Postgres and what goes wrong between them.
nemesis_test = executable('nemesis_test',
  files('commit_cuts_test.cc', 'crowd.cc', 'failover_test.cc', 'proven_readers_test.cc',
        'replicas.cc', 'standby_test.cc', 'stuck_store_test.cc', 'maintenance_test.cc',
        'wake_up_test.cc', 'budget_site.cc', 'budgets_test.cc', '../e2e/watcher.cc'),
  override_options: unoptimised,
  dependencies: [server_support_dep, json_dep, curl_dep])
test('nemesis', nemesis_test, protocol: 'gtest', suite: 'nemesis', is_parallel: false,
  timeout: 600, priority: 1, depends: [halo_server, halo])

nemesis_leader_test = executable('nemesis_leader_test', files('paused_leader_test.cc'),
  override_options: unoptimised,
  dependencies: [engine_support_dep, postgres_support_dep, engine_postgres_dep])
test('nemesis_leader', nemesis_leader_test, protocol: 'gtest', suite: ['nemesis', 'library'],
  is_parallel: false, timeout: 300, priority: 2)

nemesis_primary_test = executable('nemesis_primary_test', files('former_primary_test.cc'),
  override_options: unoptimised,
  dependencies: [engine_support_dep, postgres_support_dep, engine_postgres_dep, store_dep, pq_dep,
                 pqxx_dep])
test('nemesis_primary', nemesis_primary_test, protocol: 'gtest', suite: ['nemesis', 'library'],
  is_parallel: false, timeout: 300, priority: 2)

nemesis_vouching_test = executable('nemesis_vouching_test',
  files('store_users.cc', 'vouching_test.cc'),
  override_options: unoptimised,
  dependencies: [server_support_dep, engine_support_dep, store_dep])
test('nemesis_vouching', nemesis_vouching_test, protocol: 'gtest', suite: 'nemesis',
  is_parallel: false, timeout: 900, priority: 2, env: {'HALO_TEST_SHARDS': '3'},
  depends: [halo_server, halo])

subdir('next')
subdir('sweep')

nemesis_migration_test = executable('nemesis_migration_test', files('migration_test.cc'),
  override_options: unoptimised,
  cpp_args: '-DHALO_SERVER_NEXT="' + halo_server_next.full_path() + '"',
  dependencies: [server_support_dep, json_dep])
test('nemesis_migration', nemesis_migration_test, protocol: 'gtest', suite: 'nemesis',
  is_parallel: false, timeout: 1200,
  depends: [halo_server, halo_server_next, halo])
