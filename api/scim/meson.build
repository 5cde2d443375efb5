# SCIM provisioning and the directory.
scim_lib = static_library('scim', files('capability.cc', 'group_name.cc'),
  include_directories: root_inc, dependencies: [pch_dep, icu_dep, people_dep])
scim_dep = declare_dependency(link_with: scim_lib, dependencies: [people_dep])
