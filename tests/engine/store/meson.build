late_exit = executable('late_exit', files('late_exit.cc'),
  override_options: unoptimised, dependencies: store_dep)
store_test = executable('store_test',
  files('async_test.cc', 'backlog_test.cc', 'execute_test.cc', 'health_test.cc', 'history_test.cc',
        'job_test.cc', 'lineage_test.cc', 'long_read_test.cc', 'open_test.cc', 'padding_test.cc',
        'page_cache_test.cc', 'quick_open_test.cc', 'repairer_test.cc', 'rows_builder_test.cc',
        'stop_test.cc', 'stopped_keys_test.cc', 'subscription_test.cc', 'timers_test.cc',
        'write_test.cc'),
  runtime_cases,
  override_options: unoptimised,
  cpp_args: '-DHALO_LATE_EXIT="@0@"'.format(late_exit.full_path()),
  dependencies: [engine_support_dep, postgres_support_dep, store_dep])
test('store', store_test, protocol: 'gtest', suite: ['postgres', 'library'], timeout: 300,
  depends: late_exit)

flat_test_events = custom_target('events_generated.h', input: 'events.fbs',
  output: 'events_generated.h',
  command: [flatc, '--cpp', '--gen-object-api', '-o', '@OUTDIR@', '@INPUT@'])
generated_headers += flat_test_events
read_models_test = executable('read_models_test',
  files('flat_test.cc', 'merged_test.cc', 'past_test.cc', 'read_models_faults_test.cc',
        'read_models_property_test.cc', 'read_models_test.cc',
        'read_test.cc', 'unique_indexes_test.cc', 'write_order_test.cc'),
  flat_test_events,
  override_options: unoptimised,
  dependencies: [engine_support_dep, flatbuffers_dep, postgres_support_dep, store_dep])
test('read_models', read_models_test, protocol: 'gtest', suite: ['postgres', 'library'],
  timeout: 300)
