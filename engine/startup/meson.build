# Snapshots and store checkpoints, which shorten a start.
engine_sources += files('checkpoint_store.cc', 'checkpoint_writer.cc', 'history_verifier.cc',
  'live_rows.cc', 'notes.cc', 'snapshot.cc', 'snapshot_format.cc', 'snapshot_writer.cc',
  'snapshots.cc')
