# Access requests and other proposals of people.
requests_lib = static_library('requests',
  files('capability.cc', 'items.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, people_dep, proposals_dep])
requests_dep = declare_dependency(link_with: requests_lib, dependencies: [people_dep, proposals_dep])
