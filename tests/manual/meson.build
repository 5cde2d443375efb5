# The commands and examples of the pages for newcomers, and the pages that `halo` generates.
test('manual', python, args: [files('../run_unittest.py'), meson.current_source_dir()],
  env: {'HALO_TEST_PROGRAMS': ':'.join([halo_server.full_path(), halo.full_path()]),
        'PACKAGES': meson.project_build_root() / 'tests/outside'},
  depends: [halo_server, halo, outside_files], protocol: 'gtest', suite: 'e2e',
  is_parallel: false, timeout: 180)
