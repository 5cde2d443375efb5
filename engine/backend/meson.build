# What a backend implements, the checks that all backends share, and the reader of their rows.
engine_sources += files('append_check.cc', 'budget_check.cc', 'budgets.cc', 'compaction_check.cc',
  'fence.cc', 'floor_proof.cc', 'floor_scan.cc', 'gaps.cc', 'journal.cc', 'key_value.cc',
  'lease.cc', 'load.cc', 'load_checker.cc', 'local_presence.cc', 'news_page.cc', 'reader.cc',
  'row_damage.cc', 'stream_check.cc', 'stream_renaming.cc', 'stream_walk.cc', 'timed_holder.cc',
  'verdict.cc')
