engine_cases += files('compactor_test.cc')
store_cases += files('compaction_test.cc', 'sweeper_test.cc', 'trusted_clock_test.cc')
