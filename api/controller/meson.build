# This library encodes the controller's actions and rollout states.
controller_lib = static_library('controller',
  files('actions.cc', '../json_fields.cc', '../rollouts/state.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, projections_dep])
controller_dep = declare_dependency(link_with: controller_lib, dependencies: [projections_dep])
