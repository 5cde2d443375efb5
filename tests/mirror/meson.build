# The SQL mirror against real servers. As a single command it can be named in guards.tsv.
test('mirror', find_program('run_mirror_tests.py'),
  env: {'HALO_TEST_PROGRAMS': ':'.join([halo_server.full_path(), halo.full_path()])},
  depends: [halo_server, halo], protocol: 'gtest', suite: 'e2e', timeout: 300)
