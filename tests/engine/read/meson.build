engine_cases += files('coalescer_loop_test.cc', 'coalescer_test.cc', 'lane_test.cc',
  'recent_rows_test.cc')
store_cases += files('page_cache_test.cc')
