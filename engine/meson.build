# Every library that goes into halo-engine takes these arguments.
engine_part = {
  'include_directories': root_inc,
  # Users may link the engine into a shared library. The precompiled header does not allow that.
  'pic': not everyday_build or get_option('b_staticpic'),
  # Without this flag, g++ inlines no exported function in position-independent code.
  'cpp_args': everyday_build ? [] : ['-fno-semantic-interposition'],
  # A subproject's default for `unity` is ignored, and a user's compiler may have new warnings.
  # The installed library has machine code, so that any compiler can link it.
  'override_options': (meson.is_subproject() ? ['unity=on', 'unity_size=1000', 'werror=false']
                                             : ['b_lto=false']),
}

subdir('base')

engine_lib = static_library('engine',
  files('answer_table.cc', 'append_check.cc', 'audit_chain.cc', 'audit_cover.cc', 'audit_text.cc',
        'batch.cc', 'clock_skew.cc', 'coalescer.cc', 'commit_times.cc', 'committer.cc',
        'command_queue.cc', 'budget_check.cc', 'budgets.cc', 'compaction_check.cc',
        'compactor.cc', 'documents.cc', 'elector.cc', 'fence.cc', 'fenced.cc',
        'file_head.cc', 'floor_proof.cc', 'follower.cc', 'follower_loading.cc', 'footprint.cc',
        'heartbeat.cc', 'history.cc', 'history_verifier.cc', 'journal.cc', 'key_value.cc',
        'lease.cc', 'local_presence.cc', 'news_page.cc', 'proof.cc', 'rebuilder.cc',
        'snapshot_writer.cc',
        'snapshot.cc', 'snapshot_format.cc', 'view.cc', 'load.cc', 'commit_resolution.cc',
        'follower_lost.cc', 'roster.cc', 'lineage.cc', 'lineage_writer.cc',
        'followed_stream.cc', 'stream_loader.cc',
         'row_damage.cc', 'uncommitted_view.cc', 'rounds.cc',
        'timed_holder.cc', 'term.cc', 'http_status.cc'),
  kwargs: engine_part,
  dependencies: [pch_dep, base_dep])
engine_dep = declare_dependency(link_with: engine_lib, dependencies: [base_dep])

subdir('memory')
subdir('sqlite')
subdir('file')
subdir('postgres')
subdir('runtime')
subdir('store')
subdir('examples')

# halo-engine is the library for other programs. docs/library/embedding.md lists the same headers.
public_headers = [
  'store.h', 'record.h', 'audit.h', 'freshness.h', 'term.h', 'postgres/options.h',
  'table.h', 'health.h', 'outcome.h', 'base/log_sink.h', 'checkpoint.h', 'reader.h',
  'read_models.h', 'subscription.h', 'flat.h', 'past.h',
  'asio.h', 'beast.h', 'http_status.h',
  'answer_table.h', 'append_check.h', 'audit_chain.h', 'audit_cover.h', 'audit_debts.h',
  'base/checksum.h', 'base/clock.h', 'base/deadline.h', 'base/disk.h', 'base/guard.h',
  'base/mutex.h', 'base/payload.h', 'base/random.h', 'base/status_macros.h', 'base/thread.h',
  'batch.h', 'budgets.h', 'clock_skew.h', 'coalescer.h', 'command.h', 'committer.h', 'compactor.h',
  'documents.h', 'elector.h', 'engine.h', 'fence.h', 'fenced.h', 'file/file.h', 'file/backend.h',
  'floor_proof.h',
  'follower.h', 'footprint.h', 'history.h', 'history_verifier.h', 'journal.h', 'key_value.h',
  'lease.h', 'memory/memory.h', 'news_page.h', 'postgres/migrate.h', 'postgres/migration_file.h',
  'postgres/postgres.h', 'postgres/query_times.h', 'postgres/stats.h',
  'presence.h', 'projection.h', 'proof.h',
  'rebuilder.h', 'snapshot.h', 'snapshot_format.h', 'snapshot_header.h', 'view.h', 'wake_up.h',
]
engine_objects = []
foreach part : [base_lib, engine_lib, memory_lib, engine_sqlite_lib, file_lib, migrations_lib,
                engine_postgres_lib, runtime_lib, store_lib]
  engine_objects += part.extract_all_objects(recursive: false)
endforeach
engine_needs = absl_dep + [sqlite_dep, pqxx_dep, pq_dep, ssl_dep, crypto_dep, xxhash_dep]

halo_engine_lib = static_library('halo-engine', objects: engine_objects, pic: engine_part['pic'],
  install: not meson.is_subproject(), install_tag: 'devel')
if meson.is_subproject()
  halo_engine_dep = declare_dependency(link_with: halo_engine_lib, include_directories: root_inc,
    dependencies: [engine_needs, threads_dep])
  meson.override_dependency('halo-engine', halo_engine_dep)
else
  install_headers(public_headers, subdir: 'halo/engine', preserve_path: true)
  subdir('package')
endif
