# The whole control plane shares these limits, roles, gateways' tokens and the portal file.
shared_sources = files('attempt_budget.cc', 'documents.cc', 'flags.cc', 'gateway_gate.cc',
  'limiter.cc', 'portal.cc', 'provisioning.cc', 'receivers.cc', 'refusals.cc', 'roles.cc',
  'erasures.cc', 'halos_forge.cc')
