# The policy directory, and the routes that show it.
policy_routes_sources = files('capability.cc', 'experiments.cc', 'handlers.cc', 'rollouts.cc',
  'toggles.cc')
