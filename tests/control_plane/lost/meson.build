cases += files('fallen_clock_test.cc', 'lost_test.cc', 'random_restores_test.cc',
  'lost_deletions_test.cc', 'lost_kinds_test.cc', 'restores_test.cc', 'store_id_test.cc',
  'restore_hold_test.cc', 'inheritance_test.cc', 'unused_folders_test.cc', 'comparison_test.cc')
needs += [cli_dep, engine_support_dep]
