released_test = executable('released_test', files('stores_test.cc'),
  override_options: unoptimised,
  cpp_args: '-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"',
  dependencies: [server_support_dep, json_dep])
test('released', released_test, protocol: 'gtest', suite: 'e2e', is_parallel: false, timeout: 120,
  depends: [halo_server, halo])
