cases += files('../http/raw_client.cc', 'backlog_test.cc', 'clock_test.cc',
               'filter_thread_test.cc', 'records_test.cc', 'watch_event_test.cc',
               'watch_stream_test.cc', 'watch_test.cc')
needs += [engine_support_dep, feed_dep, memory_dep, server_dep]
