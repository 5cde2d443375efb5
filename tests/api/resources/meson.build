cases += files('bodies_test.cc', 'changes_test.cc', 'fields_test.cc', 'list_cursor_test.cc',
               'long_list_test.cc', 'resource_mutation_test.cc', 'service_record_test.cc',
               'settling_test.cc')
needs += [control_dep, engine_support_dep, memory_dep, resource_routes_dep]
