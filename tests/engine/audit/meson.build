engine_cases += files('audit_chain_test.cc', 'audit_cover_test.cc')
