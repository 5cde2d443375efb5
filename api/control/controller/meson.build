# The controller: its tick, its outbox, its notices and its lease.
controller_sources = files('actions.cc', 'budget_notices.cc', 'capability.cc', 'channels.cc',
  'controller.cc', 'experiment_tick.cc', 'governed.cc', 'leader.cc', 'notices.cc', 'notifier.cc',
  'options.cc', 'outbox.cc', 'outbox_entry.cc', 'policy_order.cc', 'reaction.cc', 'records.cc',
  'rollout_tick.cc', 'tick.cc')
