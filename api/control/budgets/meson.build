# The gateways' budgets.
budgets_sources = files('bodies.cc', 'capability.cc', 'rule.cc', 'service.cc', 'status.cc',
  'window.cc')
