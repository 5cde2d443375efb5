cases += files('clickhouse.cc', 'documents.cc', 'site.cc', '../export/receiver.cc',
               'actions_test.cc', 'controller_command_test.cc',
               'crash_test.cc', 'evidence_test.cc', 'killed_leader_test.cc',
               'known_results_test.cc', 'leader_test.cc', 'outbox_test.cc', 'rollouts_test.cc',
               'notices_test.cc', 'runs_test.cc', 'simulation_test.cc', 'statistics_test.cc',
               'exposure_test.cc', 'verdicts_test.cc')
needs += [control_dep, engine_sqlite_dep, memory_dep]
