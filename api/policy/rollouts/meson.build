# The rules of rollouts, which the controller, the routes and the command line share.
rollouts_needs = [evidence_dep, projections_dep, proposals_dep]
rollouts_lib = static_library('rollouts', files('gates.cc', 'moves.cc', 'rollout.cc', 'state.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, rollouts_needs])
rollouts_dep = declare_dependency(link_with: rollouts_lib, dependencies: rollouts_needs)
