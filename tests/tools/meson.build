# The scripts that lint, and that choose, build and run tests and guards.
test('tools', python, args: [files('../run_unittest.py'), meson.current_source_dir()],
  env: {'BUILD_DIR': meson.project_build_root(),
        'HALO_TEST_LONG': 'BuildTest.*:LintTest.*:QueueTest.*:ReleaseScriptTest.*',
        'HALO_TEST_LONG_CODE': ':'.join([
          '.clang-tidy', 'dev', 'deploy/package-version', 'tools/', 'tests/tools/',
          'tests/changes.py', 'tests/clusters.py', 'tests/compiling.py', 'tests/processor_time.py',
          'tests/programs.py', 'tests/results.py', 'tests/run_tests.py',
          'tests/mutation/run_mutants.py'])},
  protocol: 'gtest', suite: 'tidy', timeout: 180)
