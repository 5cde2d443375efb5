engine_cases += files('compaction_check_test.cc', 'fence_test.cc', 'lease_test.cc',
  'news_page_test.cc', 'stream_check_test.cc')
