# The policy directory, and the routes that show it.
policy_routes_lib = static_library('policy_routes',
  files('capability.cc'),
  include_directories: root_inc, dependencies: [pch_dep, control_dep, policy_dep])
policy_routes_dep = declare_dependency(link_with: policy_routes_lib,
  dependencies: [control_dep, policy_dep])
