base_test = executable('base_test',
  files('backoff_test.cc', 'bytes_test.cc', 'check_test.cc', 'checksum_test.cc', 'clock_test.cc',
        'guard_test.cc', 'log_format_test.cc', 'logging_test.cc', 'reason_test.cc'),
  override_options: unoptimised,
  dependencies: [support_dep])
test('base', base_test, protocol: 'gtest', suite: 'unit')
