# Implements the backend's interfaces: the journal, leases, key-value rows and budgets.
postgres_sources += files('append_probe.cc', 'backlog.cc', 'barrier.cc', 'budgets.cc',
  'catalogue.cc', 'catch_ups.cc', 'clock_estimate.cc', 'compaction.cc', 'guesser.cc', 'journal.cc',
  'key_value.cc', 'leases.cc', 'listener.cc', 'notifier.cc', 'optimistic.cc', 'placed.cc',
  'presence.cc',
  'read_ahead.cc', 'scan.cc', 'transaction.cc')
