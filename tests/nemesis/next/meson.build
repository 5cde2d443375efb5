# halo-server as the next release will be: the same sources and a migration more. What knows the
# migrations is compiled again, in front of the libraries that have it already.
subdir('migrations')
halo_server_next = executable('halo-server-next',
  files('../../../api/main/halo_server.cc', '../../../engine/postgres/sql/migration_file.cc'),
  next_migrations,
  include_directories: [include_directories('.'), root_inc],
  override_options: quick_to_compile,
  dependencies: [pch_dep, cli11_dep, engine_postgres_dep, engine_sqlite_dep, import_dep, main_dep,
                 memory_dep])
