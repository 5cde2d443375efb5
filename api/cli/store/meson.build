# The commands that read, verify, copy, back up and restore a store.
cli_sources += files('audit.cc', 'audit_copy.cc', 'audit_list.cc', 'audit_proof.cc', 'backup.cc',
  'cat.cc', 'cat_in_order.cc', 'copy.cc', 'diff.cc', 'event_mirror.cc', 'event_tables.cc',
  'filtered_walk.cc', 'indexes.cc', 'jobs.cc', 'program_store.cc', 'releases.cc', 'time_flag.cc',
  'follow.cc', 'inheritance.cc', 'journal.cc', 'mirror_repair.cc', 'print.cc', 'program_records.cc',
  'reading.cc', 'record_schema.cc', 'recover.cc', 'recover_orders.cc', 'recover_save.cc',
  'replay.cc', 'restore_backup.cc', 'row_printer.cc', 'signed_chain.cc', 'state_json.cc',
  'storage.cc', 'store.cc', 'store_layout.cc', 'stream_place.cc', 'trim.cc')
