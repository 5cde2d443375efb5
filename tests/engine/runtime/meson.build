runtime_cases = files('checkpoint_test.cc', 'compaction_test.cc', 'sweeper_test.cc',
                      'trusted_clock_test.cc')
