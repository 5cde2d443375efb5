cases += files('admission_test.cc', 'caller_test.cc')
