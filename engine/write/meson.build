# The commits that writers share.
engine_sources += files('batch.cc', 'command_queue.cc', 'commit_resolution.cc', 'committer.cc',
  'documents.cc', 'fenced.cc', 'footprint.cc', 'lineage_writer.cc', 'placing.cc',
  'rounds.cc',
  'transaction_builder.cc', 'uncommitted_view.cc',
  'writers_view.cc')
