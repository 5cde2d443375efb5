cases += files('lost_test.cc')
