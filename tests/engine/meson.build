# The folders are those of engine/. Most of them add their sources to these four programs.
engine_cases = []
store_cases = []
read_models_cases = []
snapshots_cases = []
foreach folder : ['base', 'backend', 'memory', 'sqlite', 'postgres', 'audit', 'leader', 'state',
  'heartbeat', 'read', 'write', 'startup', 'compaction', 'runtime', 'tables', 'store']
  subdir(folder)
endforeach

engine_test = executable('engine_test', engine_cases,
  override_options: unoptimised,
  dependencies: [conformance_dep, engine_postgres_dep, memory_dep])
test('engine', engine_test, protocol: 'gtest', suite: ['unit', 'quick', 'library'])

store_test = executable('store_test', store_cases,
  override_options: unoptimised,
  cpp_args: ['-DHALO_LATE_EXIT="@0@"'.format(late_exit.full_path()),
             '-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"'],
  dependencies: [engine_support_dep, postgres_support_dep, store_dep])
test('store', store_test, protocol: 'gtest', suite: ['postgres', 'library'], timeout: 300,
  depends: late_exit)

read_models_test = executable('read_models_test', read_models_cases, flat_test_events,
  override_options: unoptimised,
  dependencies: [engine_support_dep, flatbuffers_dep, postgres_support_dep, store_dep])
test('read_models', read_models_test, protocol: 'gtest', suite: ['postgres', 'library'],
  timeout: 300)

library_snapshots_test = executable('library_snapshots_test', snapshots_cases,
  override_options: unoptimised,
  cpp_args: '-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"',
  dependencies: [engine_support_dep, postgres_support_dep, store_dep])
test('library_snapshots', library_snapshots_test, protocol: 'gtest',
  suite: ['postgres', 'library'], timeout: 300)

# Its tests mostly wait for heartbeats, so several run at once.
releases_test = executable('releases_test', releases_cases,
  override_options: unoptimised,
  dependencies: [engine_support_dep, postgres_support_dep, store_dep])
test('releases', releases_test, protocol: 'gtest', suite: ['postgres', 'library'], timeout: 300,
  env: {'HALO_TEST_SHARDS': '3'})

# These two run again with their event tables on a fake disk (tables/disk/all_on_disk.cc).
foreach name, program : {'store': store_test, 'read_models': read_models_test}
  test(name + '_on_disk', program, protocol: 'gtest', suite: ['postgres', 'library'], timeout: 300,
    env: {'HALO_TEST_ON_DISK': '1', 'HALO_TEST_LONG': '*', 'HALO_TEST_LONG_CODE': 'engine/tables/'},
    depends: late_exit)
endforeach
