cases += files('grants_test.cc')
