# The scripts that lint, and that choose, build and run tests and guards.
test('tools', python, args: [files('../run_unittest.py'), meson.current_source_dir()],
  env: {'BUILD_DIR': meson.project_build_root()}, protocol: 'gtest', suite: 'tidy', timeout: 180)
