# The policy directory, and the routes that show it.
policy_routes_needs = [control_dep, rollouts_dep]
policy_routes_lib = static_library('policy_routes',
  files('capability.cc', 'experiments.cc', 'handlers.cc', 'rollouts.cc', 'toggles.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, policy_routes_needs])
policy_routes_dep = declare_dependency(link_with: policy_routes_lib,
  dependencies: policy_routes_needs)
