# The commits that writers share.
engine_sources += files('batch.cc', 'batch_end.cc', 'command_queue.cc', 'commit_resolution.cc',
  'committer.cc', 'documents.cc', 'fenced.cc', 'footprint.cc', 'guessed_commit.cc', 'judging.cc',
  'lineage_writer.cc', 'locked_commit.cc', 'placed_commit.cc', 'placing.cc', 'rounds.cc',
  'transaction_builder.cc', 'uncommitted_view.cc', 'way.cc', 'writers_view.cc')
