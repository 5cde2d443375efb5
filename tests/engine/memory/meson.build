memory_cases = files('leases_test.cc', 'memory_test.cc')
