tidy_test = executable('tidy_test',
  files('repository_test.cc', 'rules_api.cc', 'rules_arrows.cc', 'rules_code.cc', 'rules_test.cc',
        'rules_text.cc', 'rules_tree.cc', 'source_tree.cc', 'source_tree_test.cc'),
  override_options: unoptimised,
  cpp_args: ['-DHALO_SOURCE_ROOT="@0@"'.format(meson.project_source_root())],
  dependencies: [support_dep])
test('tidy', tidy_test, protocol: 'gtest', suite: ['tidy', 'quick'])
