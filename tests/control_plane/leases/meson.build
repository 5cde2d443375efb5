cases += files('leases_test.cc')
