file_lib = static_library('file', files('backup.cc', 'open.cc', 'restore.cc'),
  kwargs: engine_part, dependencies: [pch_dep, engine_sqlite_dep])
file_dep = declare_dependency(link_with: file_lib, dependencies: engine_sqlite_dep)
