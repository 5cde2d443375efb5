# The gateways' budgets.
budgets_lib = static_library('budgets',
  files('bodies.cc', 'capability.cc', 'rule.cc', 'service.cc', 'status.cc', 'window.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, control_shared_dep])
budgets_dep = declare_dependency(link_with: budgets_lib, dependencies: [control_shared_dep])
