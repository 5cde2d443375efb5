cases += files('both_test.cc', 'flags_test.cc', 'proxy_check_test.cc')
