# Removes replaced records and expired rows.
engine_sources += files('compaction.cc', 'compactor.cc', 'retention_record.cc', 'sweeper.cc',
  'trusted_clock.cc')
