engine_cases += files('committer_load_test.cc', 'committer_test.cc', 'fenced_test.cc',
  'footprint_test.cc', 'placing_test.cc', 'retry_test.cc', 'rounds_test.cc',
  'serialisable_test.cc', 'transaction_builder_test.cc', 'unknown_outcome_test.cc')
store_cases += files('pins_test.cc')
