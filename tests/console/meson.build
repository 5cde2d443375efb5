# The web console in Chromium, against real servers. It uses the npm packages of tests/outside.
test('console', find_program('env'), args: ['node', files('run.mjs'), meson.current_source_dir()],
  env: {'SERVER': halo_server.full_path(), 'HALO': halo.full_path(),
        'PACKAGES': meson.project_build_root() / 'tests/outside',
        # CI walks through all pages as a developer, as an admin, and for accessibility.
        'HALO_TEST_LONG': ':'.join([
          'ConsoleRoles.AViewer*', 'ConsoleRoles.AnOperator*', 'ConsoleRoles.AnApprover*',
          'ConsoleRoles.AnAuditor*', 'ConsoleLooks.EachPageIsReadableInTheDark',
          'ConsoleLooks.NoPageScrollsSideways', 'ConsoleActions.AnAdminKills*',
          'ConsoleProposals.AnAdminProposes*', 'ConsoleWrites.Each*']),
        'HALO_TEST_LONG_CODE': 'api/console/:tests/console/'},
  protocol: 'gtest', suite: 'e2e', is_parallel: false, timeout: 450, priority: 1,
  depends: [halo_server, halo, outside_files])

# The imports of the console's modules. It reads only the sources.
test('console_imports', python, args: [files('../run_unittest.py'), meson.current_source_dir()],
  protocol: 'gtest', suite: ['tidy', 'quick'])
