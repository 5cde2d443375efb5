# The controller: its tick, its outbox and its lease.
controller_sources = files('actions.cc', 'capability.cc', 'channels.cc', 'controller.cc',
  'experiment_tick.cc', 'leader.cc', 'options.cc', 'outbox.cc', 'outbox_entry.cc',
  'policy_order.cc', 'reaction.cc', 'records.cc', 'rollout_tick.cc', 'tick.cc')
controller_sources += files('governed.cc')
