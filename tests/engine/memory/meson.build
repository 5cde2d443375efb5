engine_cases += files('answer_table_test.cc', 'leases_test.cc', 'memory_test.cc')
