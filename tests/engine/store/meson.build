store_cases += files('placed_conflicts_test.cc', 'placed_numbers_test.cc', 'placed_test.cc',
  'async_test.cc', 'backlog_test.cc', 'execute_test.cc', 'health_test.cc',
  'history_test.cc', 'job_test.cc', 'lineage_test.cc', 'long_read_test.cc', 'open_test.cc',
  'padding_test.cc', 'quick_open_test.cc', 'repairer_test.cc', 'stop_test.cc',
  'subscription_test.cc', 'timers_test.cc', 'write_test.cc')
store_cases += files('parallel_outbox_test.cc', 'parked_test.cc')
store_cases += files('failing_job_test.cc', 'placed_copies_test.cc', 'placed_durability_test.cc',
  'standby_test.cc', 'connections_test.cc', 'call_watch_test.cc', 'read_threads_test.cc')
read_models_cases += files('flat_test.cc', 'merged_test.cc', 'past_test.cc', 'read_test.cc',
  'write_order_test.cc')
read_models_cases += files('due_rows_test.cc', 'erase_test.cc', 'history_pages_test.cc',
  'importer_test.cc', 'job_start_test.cc', 'lost_writes_test.cc', 'metadata_log_test.cc',
  'testing_test.cc', 'damaged_rows_test.cc', 'erasures_test.cc', 'failed_rows_test.cc')
releases_cases = files('peers_test.cc', 'releases_test.cc', 'rollback_test.cc',
  'operator_store_test.cc')

late_exit = executable('late_exit', files('late_exit.cc'),
  override_options: unoptimised, dependencies: store_dep)
flat_test_events = custom_target('events_generated.h', input: 'events.fbs',
  output: 'events_generated.h',
  command: [flatc, '--cpp', '--gen-object-api', '--reflect-names', '-o', '@OUTDIR@', '@INPUT@'])
generated_headers += flat_test_events
