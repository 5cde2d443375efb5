runtime_cases = files('compaction_test.cc', 'sweeper_test.cc', 'trusted_clock_test.cc')
