cases += files('audit/audit_page_test.cc', 'audit/expected_head_test.cc')
needs += [engine_support_dep, control_dep, memory_dep]
