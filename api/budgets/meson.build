# The gateways' budgets.
budgets_lib = static_library('budgets', files('capability.cc'),
  include_directories: root_inc, dependencies: [pch_dep, people_dep])
budgets_dep = declare_dependency(link_with: budgets_lib, dependencies: [people_dep])
