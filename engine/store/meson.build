store_lib = static_library('store',
  files('backend.cc', 'call.cc', 'callbacks.cc', 'checkpoint.cc', 'core.cc', 'declarations.cc',
        'fetch.cc', 'health.cc', 'index_tree.cc', 'job_list.cc', 'key_history.cc', 'leased_job.cc',
        'open.cc', 'own_streams.cc', 'padding.cc', 'past.cc', 'read.cc',
        'repairer.cc', 'retry_key.cc', 'rows_builder.cc', 'setup.cc', 'stream_feed.cc',
        'subscriber.cc', 'subscription.cc', 'table_image.cc', 'table_projection.cc',
        'table_row.cc', 'timers.cc', 'unique_indexes.cc', 'user_code.cc', 'view_reader.cc',
        'view_reader_changes.cc', 'workers.cc', 'write.cc', 'unique_index_writes.cc'),
  kwargs: engine_part,
  dependencies: [pch_dep, engine_postgres_dep, file_dep, memory_dep, runtime_dep])
store_dep = declare_dependency(link_with: store_lib, dependencies: runtime_dep)
