subdir('json')

rapidcheck_dep = meson.get_compiler('cpp').find_library('rapidcheck')
base_test = executable('base_test',
  files('backoff_test.cc', 'bytes_test.cc', 'check_test.cc', 'checksum_test.cc', 'clock_test.cc',
        'guard_test.cc', 'log_format_test.cc', 'logging_test.cc', 'reason_test.cc',
        'persistent_tree_test.cc', 'detached_thread_test.cc', 'fair_queue_test.cc',
        'percent_test.cc', 'file_head_test.cc'),
  json_cases,
  override_options: unoptimised,
  cpp_args: '-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"',
  dependencies: [support_dep, json_dep, rapidcheck_dep])
test('base', base_test, protocol: 'gtest', suite: ['unit', 'library'])
