cases += files('audit_page_test.cc', 'expected_head_test.cc')
needs += [engine_support_dep, control_dep, memory_dep]
