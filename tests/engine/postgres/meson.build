# These need no server, and are a part of the program `engine`.
engine_cases += files('client/address_test.cc', 'client/nested_limits_test.cc',
        'client/query_times_test.cc', 'client/reconnect_test.cc', 'client/sqlstate_test.cc',
        'journal/clock_estimate_test.cc', 'journal/notifier_test.cc',
        'journal/read_ahead_test.cc', 'pool/lives_test.cc', 'sql/migration_file_test.cc')

# Needs throwaway servers.
postgres_test = executable('postgres_test',
  files('admin/exposure_test.cc', 'admin/lost_constraints_test.cc', 'admin/readers_test.cc',
        'admin/long_transaction_test.cc', 'admin/migrate_test.cc', 'admin/owner_test.cc',
        'client/authorities_test.cc', 'client/rotation_test.cc', 'client/server_facts_test.cc',
        'client/server_picker_test.cc', 'client/socket_wait_test.cc',
        'client/sqlstate_fault_test.cc', 'client/url_source_test.cc',
        'client/vacuum_watch_test.cc', 'journal/append_probe_test.cc', 'journal/ask_test.cc',
        'journal/backlog_test.cc', 'journal/barrier_test.cc', 'journal/catalogue_test.cc',
        'journal/fences_test.cc', 'journal/guesser_test.cc', 'journal/key_value_test.cc',
        'journal/leases_test.cc', 'journal/listener_test.cc', 'journal/optimistic_test.cc',
        'journal/placed_cost_test.cc', 'journal/placed_marks_test.cc',
        'journal/placed_outcomes_test.cc',
        'journal/presence_test.cc', 'journal/round_trip_test.cc', 'journal/standby_wait_test.cc',
        'journal/transaction_test.cc', 'pool/pool_test.cc', 'pool/small_pooler_test.cc',
        'sql/coordination_plan_test.cc', 'sql/plan_test.cc', 'sql/routines_test.cc',
        'sql/schema_test.cc', 'cluster_test.cc', 'conformance_test.cc', 'deadline_test.cc',
        'fault_proxy_test.cc', 'hostile_test.cc', 'litmus_lock_test.cc', 'litmus_test.cc',
        'open_test.cc', 'provider_test.cc', 'rewrite_test.cc', 'stranger_test.cc',
        'subscriber_test.cc'),
  override_options: unoptimised,
  dependencies: [conformance_dep, postgres_support_dep, engine_postgres_dep, ssl_dep])
test('postgres', postgres_test, protocol: 'gtest', suite: ['postgres', 'quick', 'library'],
  is_parallel: false, timeout: 600, priority: 2,
  # CI runs the conformance cases as Direct, and as HostilePooled, which combines these three.
  env: {'HALO_TEST_LONG': 'Postgres/*/RowsOnly:Postgres/*/Pooled:Postgres/*/Hostile',
        'HALO_TEST_SHARDS': '3'})
