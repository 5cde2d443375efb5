file_lib = static_library('file',
  files('contents_reader.cc', 'damage.cc', 'directory.cc', 'floors.cc', 'format.cc',
        'format_rows.cc', 'frame_reader.cc', 'head_file.cc', 'index.cc', 'journal.cc', 'names.cc',
        'open.cc', 'recovery.cc', 'rewrite.cc', 'row_reader.cc', 'scan.cc', 'sealed.cc',
        'segment_log.cc', 'state.cc', 'state_file.cc', 'state_log.cc'),
  include_directories: root_inc, dependencies: [pch_dep, engine_dep, memory_dep])
file_dep = declare_dependency(link_with: file_lib, dependencies: [engine_dep, memory_dep])
