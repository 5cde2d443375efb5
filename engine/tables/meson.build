# Typed tables and their indexes, without threads. They are compiled in the unit of store/.
tables_sources = files('declarations.cc', 'dependencies.cc',
  'index_tree.cc', 'rows_builder.cc', 'table_image.cc',
  'table_projection.cc', 'table_row.cc', 'unique_indexes.cc', 'user_code.cc', 'view_reader.cc',
  'view_reader_changes.cc')
