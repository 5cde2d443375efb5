api_feed_test = executable('api_feed_test',
  files('../http/raw_client.cc', 'backlog_test.cc', 'clock_test.cc', 'records_test.cc',
        'watch_event_test.cc', 'watch_stream_test.cc', 'watch_test.cc'),
  cpp_args: '-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"',
  override_options: unoptimised,
  include_directories: root_inc,
  dependencies: [engine_support_dep, feed_dep, memory_dep, server_dep])
test('api_feed', api_feed_test, protocol: 'gtest', suite: 'unit', timeout: 120)
