# People and their roles.
people_lib = static_library('people',
  files('capability.cc'),
  include_directories: root_inc, dependencies: [pch_dep, fleet_dep])
people_dep = declare_dependency(link_with: people_lib, dependencies: [fleet_dep])
