runtime_cases = files('checkpoint_test.cc', 'compaction_test.cc', 'sweeper_test.cc',
                      'trusted_clock_test.cc')

library_snapshots_test = executable('library_snapshots_test',
  files('snapshots_test.cc', 'state_comparer_test.cc'),
  override_options: unoptimised,
  cpp_args: '-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"',
  dependencies: [engine_support_dep, postgres_support_dep, store_dep])
test('library_snapshots', library_snapshots_test, protocol: 'gtest',
  suite: ['postgres', 'library'], timeout: 300)
