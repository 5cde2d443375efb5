snapshots_cases += files('state_comparer_test.cc')
