cases += files('adapter_test.cc', 'commands_test.cc', 'fixture.cc', 'intent_test.cc',
               'property_test.cc', 'restore_test.cc', 'rollback_plan_test.cc', 'undo_test.cc')
needs += [engine_sqlite_dep, memory_dep, resource_routes_dep]
