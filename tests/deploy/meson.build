post_office = executable('post_office', files('post_office.cc'), override_options: unoptimised,
  dependencies: [store_dep])

# Builds the last commit for release and installs it. Slow, so it runs only when it is named.
# The tests import modules that apt installs, which another python3 on PATH would not find.
test('deploy', find_program('/usr/bin/python3', 'python3'),
  args: [files('../run_unittest.py'), meson.current_source_dir()],
  env: {'HALO_BUILT_PROGRAMS': ':'.join([halo_server.full_path(), halo.full_path()]),
        'HALO_BUILT_POST_OFFICE': post_office.full_path(),
        'HALO_NPM_PACKAGES': meson.project_build_root() / 'tests/outside'},
  depends: [halo_server, halo, post_office, outside_files], protocol: 'gtest', suite: 'deploy',
  is_parallel: false, timeout: 7200)
add_test_setup('default', exclude_suites: 'deploy', is_default: true)
