# The web console in Chromium, against real servers. It uses the npm packages of tests/outside.
test('console', find_program('env'), args: ['node', files('run.mjs'), meson.current_source_dir()],
  env: {'SERVER': halo_server.full_path(), 'HALO': halo.full_path(),
        'PACKAGES': meson.project_build_root() / 'tests/outside'},
  protocol: 'gtest', suite: 'e2e', is_parallel: false, timeout: 150, priority: 1,
  depends: [halo_server, halo, outside_files])
