store_cases += files('all_on_disk.cc')
read_models_cases += files('all_on_disk.cc')

disk_program = executable('disk_program', files('disk_program.cc'),
  override_options: unoptimised, dependencies: on_disk_dep)
on_disk_test = executable('on_disk_test',
  files('differential_test.cc', 'faults_test.cc', 'fences_test.cc', 'key_sorter_test.cc',
        'new_build_test.cc', 'queue_test.cc', 'reading_test.cc', 'resuming_test.cc',
        'rocksdb_test.cc'),
  override_options: unoptimised,
  cpp_args: ['-DHALO_DISK_PROGRAM="@0@"'.format(meson.current_build_dir() / 'disk_program'),
             '-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"'],
  dependencies: [engine_support_dep, postgres_support_dep, on_disk_dep])
test('on_disk', on_disk_test, protocol: 'gtest', suite: ['postgres', 'library'], timeout: 300,
  depends: disk_program)
