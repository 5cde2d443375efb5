oldest_sqlite = '3.37'
sqlite_dep = dependency('sqlite3', version: '>=' + oldest_sqlite, include_type: 'system')
engine_sqlite_lib = static_library('engine_sqlite',
  files('backend.cc', 'backup.cc', 'budgets.cc', 'connection.cc', 'create.cc', 'database.cc',
        'directory.cc', 'disk_vfs.cc', 'dump.cc', 'format1.cc', 'free_space.cc', 'head_mark.cc',
        'journal.cc', 'journal_reads.cc', 'journal_tables.cc', 'load.cc', 'moved_mark.cc',
        'open.cc', 'presence.cc', 'restore.cc', 'schema.cc', 'state_rows.cc', 'stream_reader.cc',
        'wal_reset.cc'),
  kwargs: engine_part, dependencies: [pch_dep, memory_dep, sqlite_dep])
engine_sqlite_dep = declare_dependency(link_with: engine_sqlite_lib,
  dependencies: [memory_dep, sqlite_dep])
