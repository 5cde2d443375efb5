# The policy directory, and the routes that show it.
policy_routes_sources = files('auditor.cc', 'capability.cc', 'experiments.cc', 'first_policy.cc',
  'handlers.cc', 'rollouts.cc', 'toggles.cc')
