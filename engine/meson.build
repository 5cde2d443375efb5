subdir('base')
subdir('base/json')

engine_lib = static_library('engine',
  files('answer_table.cc', 'append_check.cc', 'audit_chain.cc', 'audit_cover.cc', 'audit_text.cc',
        'batch.cc', 'clock_skew.cc', 'coalescer.cc', 'commit_times.cc', 'committer.cc',
        'compaction_check.cc',
        'compactor.cc', 'documents.cc', 'elector.cc', 'expected_head.cc', 'fence.cc', 'fenced.cc',
        'file_head.cc', 'floor_proof.cc', 'follower.cc', 'footprint.cc', 'heartbeat.cc',
        'history.cc', 'history_verifier.cc', 'journal.cc', 'key_value.cc', 'lease.cc',
        'local_presence.cc', 'news_page.cc', 'proof.cc', 'rebuilder.cc', 'snapshot.cc',
        'snapshot_format.cc', 'view.cc'),
  include_directories: root_inc,
  dependencies: [pch_dep, base_dep])
engine_dep = declare_dependency(link_with: engine_lib, dependencies: [base_dep])

subdir('memory')
subdir('sqlite')
subdir('file')
