# The portal file, launchers and enrollment scripts.
portal_lib = static_library('portal',
  files('capability.cc'),
  include_directories: root_inc, dependencies: [pch_dep, control_dep, policy_dep])
portal_dep = declare_dependency(link_with: portal_lib,
  dependencies: [control_dep, policy_dep])
