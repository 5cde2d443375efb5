cases += files('assign_test.cc', 'damage_test.cc', 'examples_test.cc', 'faults_test.cc',
               'fixture.cc', 'load_test.cc', 'merge_test.cc', 'simple_test.cc', 'slips_test.cc',
               'snapshot_test.cc', 'validate_test.cc', 'validate_units_test.cc', 'watcher_test.cc',
               'role_bindings_test.cc', 'teams_test.cc')
cases += files('reference_test.cc')
needs += [support_dep, crypto_dep, policy_dep]
