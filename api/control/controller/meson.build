# The controller: its tick, its outbox and its lease.
controller_needs = [control_dep, rollouts_dep]
controller_lib = static_library('controller',
  files('actions.cc', 'capability.cc', 'channels.cc', 'controller.cc', 'outbox_entry.cc',
        'experiment_tick.cc', 'leader.cc', 'options.cc', 'outbox.cc', 'policy_order.cc',
        'reaction.cc', 'records.cc', 'rollout_tick.cc', 'tick.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, controller_needs])
controller_dep = declare_dependency(link_with: controller_lib, dependencies: controller_needs)
