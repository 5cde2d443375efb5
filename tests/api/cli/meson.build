cli_test = executable('cli_test', files('cli_test.cc', 'follow_test.cc', 'mask_test.cc',
        'terminal_test.cc', 'trim_test.cc'),
  override_options: unoptimised,
  dependencies: [engine_support_dep, cli_dep])
test('cli', cli_test, protocol: 'gtest', suite: 'unit')
