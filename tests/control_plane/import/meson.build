cases += files('export_test.cc', 'fixture.cc', 'halos_test.cc', 'hyperfleet_test.cc',
               'first_policy_test.cc', 'halos_database_test.cc', 'owner_test.cc',
               'parts_test.cc', 'rollout_state_test.cc', 'target_test.cc',
               'recorded_test.cc', 'redacted_chain.cc', 'redaction_test.cc', 'under_way_test.cc')
needs += [import_dep, engine_sqlite_dep, engine_postgres_dep, re2_dep, token_support_dep]
