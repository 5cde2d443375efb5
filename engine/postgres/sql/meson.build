# The statements, and the rows that they take and return.
postgres_sources += files('ask.cc', 'beat_rows.cc', 'placed_rows.cc',
  'reading.cc', 'routines.cc', 'rows.cc', 'schema.cc',
  'statements.cc', 'write.cc')
