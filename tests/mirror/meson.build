# The SQL mirror against real servers.
test('mirror', python, args: [files('../run_unittest.py'), meson.current_source_dir()],
  env: {'HALO_TEST_PROGRAMS': ':'.join([halo_server.full_path(), halo.full_path()])},
  depends: [halo_server, halo], protocol: 'gtest', suite: 'e2e', timeout: 300)
