engine_cases += files('clock_skew_test.cc', 'elector_test.cc', 'lease_calls_test.cc')
