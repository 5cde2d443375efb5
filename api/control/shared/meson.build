# What every part of the control plane may use: limits, roles, gateways' tokens, the portal file.
control_shared_needs = [dispatch_dep, evidence_dep, policy_dep]
control_shared_lib = static_library('control_shared',
  files('attempt_budget.cc', 'flags.cc', 'gateway_gate.cc', 'limiter.cc', 'portal.cc',
        'provisioning.cc', 'refusals.cc', 'roles.cc'),
  include_directories: root_inc,
  dependencies: [pch_dep, control_shared_needs, http_client_dep])
control_shared_dep = declare_dependency(link_with: control_shared_lib,
  dependencies: control_shared_needs)
