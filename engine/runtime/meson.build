runtime_lib = static_library('runtime',
  files('compaction.cc', 'lane.cc', 'runtime.cc', 'snapshots.cc', 'sweeper.cc', 'ticker.cc',
        'trusted_clock.cc', 'checkpoint_monitor.cc', 'checkpoint_store.cc', 'checkpoint_writer.cc',
        'live_rows.cc', 'metrics.cc', 'own_store.cc', 'retention_record.cc', 'state_comparer.cc',
        'page_cache.cc'),
  kwargs: engine_part, dependencies: [pch_dep, engine_dep])
runtime_dep = declare_dependency(link_with: runtime_lib, dependencies: engine_dep)
