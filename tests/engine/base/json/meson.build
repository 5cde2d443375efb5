json_cases = files('canonical_test.cc', 'decimal_test.cc', 'parser_test.cc')
