store_lib = static_library('store',
  files('backend.cc', 'call.cc', 'callbacks.cc', 'checkpoint.cc', 'core.cc', 'fetch.cc',
        'health.cc', 'http_status.cc', 'job_admin.cc', 'job_checkpoint.cc', 'job_list.cc',
        'job_pace.cc', 'key_history.cc', 'leased_job.cc', 'open.cc', 'own_streams.cc',
        'padding.cc', 'past.cc', 'read.cc', 'repairer.cc', 'retry_key.cc', 'setup.cc',
        'stream_feed.cc', 'subscriber.cc', 'subscription.cc', 'timers.cc',
        'unique_index_writes.cc', 'write.cc'),
  tables_sources,
  kwargs: engine_part,
  dependencies: [pch_dep, engine_postgres_dep, engine_sqlite_dep, memory_dep, engine_dep])
store_dep = declare_dependency(link_with: store_lib, dependencies: engine_dep)
