# Migrations, inspections, dumps and loads, and SQL on other tables.
postgres_sources += files('altered_routines.cc', 'lost_constraints.cc', 'readers.cc',
  'dump.cc', 'exposure.cc', 'foreign.cc', 'foreign_session.cc', 'grants.cc',
  'inspect.cc', 'journal_copy.cc', 'loader.cc', 'long_transaction.cc', 'migrate.cc', 'owner.cc',
  'rename.cc', 'sql_pool.cc')
