cases += files('documents_test.cc', 'fixture.cc', 'people_test.cc',
               'gates_test.cc', 'moves_test.cc', 'rollout_test.cc', 'timeline_test.cc',
               'agents_test.cc', 'governance_test.cc', 'text_test.cc', 'freeze_test.cc',
               'governed_rollout_test.cc', 'restore_backup_test.cc', 'store_test.cc')
