sqlite_test = executable('sqlite_test',
  files('backup_test.cc', 'conformance_test.cc', 'damage_test.cc', 'data_directory.cc',
        'directory_test.cc', 'disk_faults_test.cc', 'format1_test.cc', 'journal_test.cc',
        'format_test.cc', 'restore_test.cc'),
  override_options: unoptimised,
  cpp_args: ['-DHALO_SOURCE_ROOT="@0@"'.format(meson.project_source_root())],
  dependencies: [conformance_dep, engine_sqlite_dep])
test('sqlite', sqlite_test, protocol: 'gtest', suite: ['unit', 'quick', 'library'], timeout: 300)
