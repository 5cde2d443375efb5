# The demo of `./dev run --demo`. Its tests mostly wait.
test('demo', python, args: [files('../run_unittest.py'), meson.current_source_dir()],
  env: {'HALO_TEST_PROGRAMS': ':'.join([halo_server.full_path(), halo.full_path()]),
        'HALO_TEST_LONG': '*',
        'HALO_TEST_LONG_CODE': 'tools/demo/:tests/demo/:docs/control-plane/console.md'},
  depends: [halo_server, halo], protocol: 'gtest', suite: 'e2e', is_parallel: false,
  timeout: 600, priority: 1)
