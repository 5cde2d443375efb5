# `halo` on a terminal, in the real shells, and beside another YAML library. apt installs that
# library, which another python3 on PATH would not find.
test('shell', find_program('/usr/bin/python3', 'python3'),
  args: [files('../run_unittest.py'), meson.current_source_dir()],
  env: {'HALO_TEST_PROGRAMS': ':'.join([halo_server.full_path(), halo.full_path()])},
  depends: [halo_server, halo], protocol: 'gtest', suite: 'e2e', is_parallel: false, timeout: 120)
