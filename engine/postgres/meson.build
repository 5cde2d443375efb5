# A library of its own, so that tests/nemesis/next can link other migrations in its place.
migrations_lib = static_library('migrations', files('migration_file.cc'), embedded_migrations,
  kwargs: engine_part, dependencies: [pch_dep, base_dep])

# The only folder that includes libpqxx or libpq.
engine_postgres_lib = static_library('engine_postgres',
  files('address.cc', 'append_probe.cc', 'compaction.cc', 'connection.cc', 'journal.cc',
        'key_value.cc', 'leases.cc', 'listener.cc', 'lives.cc', 'migrate.cc', 'nested_limits.cc',
        'notifier.cc', 'params.cc', 'pool.cc', 'postgres.cc', 'presence.cc', 'query_times.cc',
        'reconnect.cc', 'result.cc', 'rows.cc', 'scan.cc', 'schema.cc', 'server_facts.cc',
        'server_picker.cc', 'session.cc', 'socket_wait.cc', 'sqlstate.cc', 'statements.cc',
        'transaction.cc', 'url_source.cc', 'write.cc', 'budgets.cc', 'loader.cc', 'sql_pool.cc',
        'dump.cc', 'foreign.cc', 'inspect.cc', 'long_transaction.cc', 'backlog.cc',
        'clock_estimate.cc', 'optimistic.cc', 'read_ahead.cc', 'guesser.cc', 'incarnation.cc',
        'watchdog.cc', 'catch_ups.cc', 'routines.cc', 'foreign_session.cc', 'barrier.cc',
        'beat_rows.cc', 'vacuum_watch.cc', 'catalogue.cc', 'exposure.cc', 'authorities.cc',
        'host_lookup.cc', 'timelines.cc', 'grants.cc', 'owner.cc', 'ask.cc', 'stats.cc'),
  link_with: migrations_lib,
  kwargs: engine_part,
  dependencies: [pch_dep, engine_dep, pq_dep, pqxx_dep, ssl_dep])
engine_postgres_dep = declare_dependency(link_with: engine_postgres_lib, dependencies: [engine_dep])
