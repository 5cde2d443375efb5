conditions_cases = files('redaction_test.cc', 'rules_test.cc', 'status_rules_test.cc')
