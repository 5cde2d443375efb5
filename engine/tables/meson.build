# Typed tables and their indexes. They are compiled in the unit of store/.
tables_sources = files('declarations.cc', 'dependencies.cc', 'index_builder.cc', 'index_tree.cc',
  'known_runs.cc', 'layer.cc', 'metadata_log.cc', 'release_table.cc', 'rows_builder.cc',
  'sealing_keys.cc', 'seen_keys.cc', 'state_sample.cc', 'table_image.cc', 'table_projection.cc',
  'table_row.cc', 'unique_indexes.cc', 'user_code.cc', 'view_reader.cc', 'view_reader_changes.cc',
  'disk/deferred_records.cc', 'disk/disk_keys.cc', 'disk/disk_projection.cc', 'disk/disk_store.cc',
  'disk/disk_values.cc', 'disk/earlier_folder.cc', 'disk/fences.cc', 'disk/flush.cc',
  'disk/key_sorter.cc', 'disk/known_gaps.cc', 'disk/locked_folder.cc', 'disk/spill_file.cc',
  'disk/table_base.cc', 'disk/table_folder.cc')
