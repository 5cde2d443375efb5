store_lib = static_library('store',
  files('backend.cc', 'background_calls.cc', 'call.cc', 'callbacks.cc', 'checkpoint.cc', 'core.cc',
        'erasures.cc', 'fetch.cc', 'health.cc', 'http_status.cc', 'import_end.cc', 'importer.cc',
        'key_history.cc', 'known_keys.cc', 'lost_writes.cc', 'open.cc', 'own_streams.cc',
        'padding.cc', 'past.cc', 'peers.cc', 'person_keys.cc', 'read.cc', 'releases.cc',
        'repairer.cc', 'restore_watch.cc', 'retry_key.cc', 'setup.cc', 'stream_feed.cc',
        'subscription.cc', 'testing.cc', 'timers.cc', 'unique_index_writes.cc', 'write.cc',
        'jobs/admin.cc', 'jobs/due_rows.cc', 'jobs/job.cc', 'jobs/job_list.cc', 'jobs/job_pace.cc',
        'jobs/job_start.cc', 'jobs/leased_job.cc', 'jobs/renaming.cc', 'jobs/retried_work.cc',
        'jobs/stored_checkpoint.cc', 'jobs/subscriber.cc', 'jobs/unhandled_events.cc'),
  tables_sources,
  kwargs: engine_part,
  dependencies: [pch_dep, engine_postgres_dep, engine_sqlite_dep, memory_dep, engine_dep])
store_dep = declare_dependency(link_with: store_lib, dependencies: engine_dep)
