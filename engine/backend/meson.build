# What a backend implements, and the checks that all backends share.
engine_sources += files('append_check.cc', 'budget_check.cc', 'budgets.cc', 'compaction_check.cc',
  'fence.cc', 'floor_proof.cc', 'journal.cc', 'key_value.cc', 'lease.cc', 'load.cc',
  'load_checker.cc', 'local_presence.cc', 'news_page.cc', 'row_damage.cc', 'timed_holder.cc')
