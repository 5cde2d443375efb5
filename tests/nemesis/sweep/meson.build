sweep_test = executable('sweep_test',
  files('checker.cc', 'cutter.cc', 'network_cuts.cc', 'replica.cc', 'site.cc', 'standby_cuts.cc',
        'sweep_test.cc', 'work.cc', 'checkpoint_work.cc', 'cutter_test.cc'),
  override_options: unoptimised,
  dependencies: [engine_support_dep, postgres_support_dep, engine_postgres_dep,
                 projections_dep, engine_dep])
test('sweep', sweep_test, protocol: 'gtest', suite: 'nemesis', is_parallel: false, timeout: 900,
  priority: 2, env: {'HALO_TEST_LONG': '*',
                     'HALO_TEST_LONG_CODE': 'tests/nemesis/sweep/:engine/postgres/:migrations/'})
