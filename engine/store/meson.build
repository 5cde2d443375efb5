store_lib = static_library('store',
  files('core.cc', 'job.cc', 'open.cc', 'own_streams.cc', 'read.cc', 'subscription.cc',
        'table_projection.cc', 'user_code.cc', 'view_reader.cc', 'write.cc'),
  kwargs: engine_part,
  dependencies: [pch_dep, engine_postgres_dep, file_dep, memory_dep, runtime_dep])
store_dep = declare_dependency(link_with: store_lib, dependencies: runtime_dep)
