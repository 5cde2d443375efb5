test('release_build', python, args: [files('../run_unittest.py'), meson.current_source_dir()],
  env: {'BUILD_DIR': meson.project_build_root()},
  protocol: 'gtest', suite: 'e2e', timeout: 1800, priority: 1)
