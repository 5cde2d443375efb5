api_policy_test = executable('api_policy_test',
  files('assign_test.cc', 'examples_test.cc', 'faults_test.cc', 'fixture.cc', 'load_test.cc',
        'merge_test.cc', 'simple_test.cc', 'snapshot_test.cc', 'validate_test.cc',
        'validate_units_test.cc', 'watcher_test.cc'),
  override_options: unoptimised,
  include_directories: root_inc,
  cpp_args: '-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"',
  dependencies: [support_dep, crypto_dep, policy_dep])
test('api_policy', api_policy_test, protocol: 'gtest', suite: 'unit', timeout: 120)
