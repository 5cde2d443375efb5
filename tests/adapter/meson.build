adapter_parts_test = executable('adapter_parts_test', files('parts_test.cc'),
  override_options: unoptimised, dependencies: [support_dep, cli_adapter_dep])
test('adapter_parts', adapter_parts_test, protocol: 'gtest', suite: 'unit')

# These tests run `halo adapter run` and the example adapter against real servers.
test('adapter', python, args: [files('../run_unittest.py'), meson.current_source_dir()],
  env: {'HALO_TEST_PROGRAMS': ':'.join([halo_server.full_path(), halo.full_path()])},
  depends: [halo_server, halo], protocol: 'gtest', suite: 'e2e', is_parallel: false, timeout: 600)
