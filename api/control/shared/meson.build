# What every part of the control plane may use: limits, roles, gateways' tokens, the portal file.
shared_sources = files('attempt_budget.cc', 'flags.cc', 'gateway_gate.cc', 'limiter.cc',
  'portal.cc', 'provisioning.cc', 'refusals.cc', 'roles.cc')
