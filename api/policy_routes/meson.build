# The command line shares the views, which know nothing of HTTP.
policy_views_lib = static_library('policy_views', files('timeline.cc', 'views.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, policy_dep])
policy_views_dep = declare_dependency(link_with: policy_views_lib, dependencies: policy_dep)

# The policy directory, and the routes that show it.
policy_routes_lib = static_library('policy_routes',
  files('../evidence/capability.cc', 'capability.cc', 'experiments.cc', 'handlers.cc',
        'rollouts.cc', 'toggles.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc,
  dependencies: [pch_dep, control_dep, policy_views_dep, rollouts_dep])
policy_routes_dep = declare_dependency(link_with: policy_routes_lib,
  dependencies: [control_dep, policy_views_dep])
