# These need no server, and are a part of the program `engine`.
postgres_unit_cases = files('address_test.cc', 'lives_test.cc', 'migration_file_test.cc',
                            'nested_limits_test.cc', 'notifier_test.cc', 'query_times_test.cc',
                            'reconnect_test.cc', 'sqlstate_test.cc', 'clock_estimate_test.cc',
                            'read_ahead_test.cc')

# Needs throwaway servers.
postgres_test = executable('postgres_test',
  files('append_probe_test.cc', 'ask_test.cc', 'cluster_test.cc', 'conformance_test.cc',
        'coordination_plan_test.cc', 'deadline_test.cc', 'fault_proxy_test.cc',
        'fences_test.cc', 'hostile_test.cc', 'key_value_test.cc', 'leases_test.cc',
        'litmus_lock_test.cc', 'litmus_test.cc', 'migrate_test.cc', 'open_test.cc',
        'plan_test.cc', 'pool_test.cc', 'presence_test.cc', 'server_facts_test.cc',
        'sqlstate_fault_test.cc', 'stranger_test.cc', 'transaction_test.cc',
        'listener_test.cc', 'provider_test.cc', 'server_picker_test.cc', 'socket_wait_test.cc',
        'url_source_test.cc', 'backlog_test.cc', 'optimistic_test.cc', 'round_trip_test.cc',
        'standby_wait_test.cc', 'small_pooler_test.cc', 'routines_test.cc', 'guesser_test.cc',
        'barrier_test.cc', 'rewrite_test.cc', 'subscriber_test.cc', 'vacuum_watch_test.cc',
        'catalogue_test.cc', 'schema_test.cc', 'exposure_test.cc', 'authorities_test.cc',
        'owner_test.cc', 'rotation_test.cc'),
  override_options: unoptimised,
  dependencies: [conformance_dep, postgres_support_dep, engine_postgres_dep, ssl_dep])
test('postgres', postgres_test, protocol: 'gtest', suite: ['postgres', 'quick', 'library'],
  is_parallel: false, timeout: 600, priority: 2,
  # CI runs the conformance cases as Direct, and as HostilePooled, which combines these three.
  env: {'HALO_TEST_LONG': 'Postgres/*/RowsOnly:Postgres/*/Pooled:Postgres/*/Hostile',
        'HALO_TEST_SHARDS': '3'})
