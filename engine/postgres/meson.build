# A library of its own, so that tests/nemesis/next can link other migrations in its place.
migrations_lib = static_library('migrations', files('sql/migration_file.cc'), embedded_migrations,
  kwargs: engine_part, dependencies: [pch_dep, base_dep])

postgres_sources = files('postgres.cc')
foreach folder : ['admin', 'journal', 'pool', 'sql', 'client']
  subdir(folder)
endforeach

# The only folder that includes libpqxx or libpq.
engine_postgres_lib = static_library('engine_postgres', postgres_sources,
  link_with: migrations_lib,
  kwargs: engine_part,
  dependencies: [pch_dep, engine_dep, pq_dep, pqxx_dep, ssl_dep])
engine_postgres_dep = declare_dependency(link_with: engine_postgres_lib, dependencies: [engine_dep])
