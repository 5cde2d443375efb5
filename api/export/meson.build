# Audit export and signed heads.
export_lib = static_library('export', files('capability.cc'),
  include_directories: root_inc, dependencies: [pch_dep, people_dep])
export_dep = declare_dependency(link_with: export_lib, dependencies: [people_dep])
