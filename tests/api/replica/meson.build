cases += files('cursor_test.cc', 'past_test.cc', 'recent_test.cc', 'seal_test.cc', 'store_test.cc')
