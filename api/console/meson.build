# The web console.
console_lib = static_library('console',
  files('capability.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, people_dep])
console_dep = declare_dependency(link_with: console_lib, dependencies: [people_dep])
