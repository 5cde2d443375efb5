released_test = executable('released_test',
  files('../control_plane/controller/clickhouse.cc', '../control_plane/export/receiver.cc',
        'recording.cc', 'stores_test.cc', 'upgrade_test.cc'),
  override_options: unoptimised,
  cpp_args: ['-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"'],
  link_with: plane_lib, dependencies: [server_support_dep, http_dep, json_dep])
test('released', released_test, protocol: 'gtest', suite: 'e2e', is_parallel: false, timeout: 600,
  depends: [halo_server, halo])
