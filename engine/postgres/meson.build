# The only folder that includes libpqxx or libpq, or holds a statement.
engine_postgres_lib = static_library('engine_postgres',
  files('address.cc', 'append_probe.cc', 'compaction.cc', 'connection.cc', 'connection_start.cc',
        'journal.cc', 'key_value.cc', 'leases.cc', 'lives.cc', 'migrate.cc', 'migration_file.cc',
        'nested_limits.cc', 'params.cc', 'pool.cc', 'postgres.cc', 'presence.cc',
        'query_times.cc', 'reconnect.cc', 'result.cc', 'rows.cc', 'scan.cc', 'schema.cc',
        'server_facts.cc', 'session.cc', 'sqlstate.cc', 'statements.cc', 'transaction.cc',
        'listener.cc', 'notifier.cc', 'server_picker.cc', 'socket_wait.cc', 'url_source.cc',
        'write.cc'),
  embedded_migrations,
  include_directories: root_inc,
  dependencies: [pch_dep, engine_dep, pq_dep, pqxx_dep, ssl_dep])
engine_postgres_dep = declare_dependency(link_with: engine_postgres_lib, dependencies: [engine_dep])
