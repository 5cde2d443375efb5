# SCIM provisioning and the directory.
scim_lib = static_library('scim',
  files('capability.cc', 'change.cc', 'deprovision.cc', 'discovery.cc', 'group_change.cc',
        'group_name.cc', 'input.cc', 'listings.cc', 'reads.cc', 'representation.cc',
        'user_change.cc', 'writes.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, icu_dep, re2_dep, control_shared_dep])
scim_dep = declare_dependency(link_with: scim_lib, dependencies: [control_shared_dep])
