# These tests check who may call which route, and that teams learn nothing of each other.
test('rights', python, args: [files('../run_unittest.py'), meson.current_source_dir()],
  env: {'HALO_TEST_PROGRAMS': halo_server.full_path()}, depends: [halo_server],
  protocol: 'gtest', suite: 'e2e', is_parallel: false, timeout: 300)
