# The tokens of gateways.
gateway_lib = static_library('gateway',
  files('capability.cc', 'gate.cc'), limiter_sources, roles_sources,
  include_directories: root_inc, dependencies: [pch_dep, dispatch_dep, policy_dep])
gateway_dep = declare_dependency(link_with: gateway_lib,
  dependencies: [dispatch_dep, policy_dep])
