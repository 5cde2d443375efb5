memory_lib = static_library('memory',
  files('answer_table.cc', 'budgets.cc', 'key_value.cc', 'leases.cc', 'memory.cc', 'rows.cc'),
  kwargs: engine_part, dependencies: [pch_dep, engine_dep])
memory_dep = declare_dependency(link_with: memory_lib, dependencies: [engine_dep])
