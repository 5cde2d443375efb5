engine_cases += files('snapshot_format_test.cc', 'snapshot_test.cc')
store_cases += files('checkpoint_test.cc')
snapshots_cases += files('snapshots_test.cc')
