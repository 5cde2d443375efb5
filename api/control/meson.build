# The routes of the control plane.
control_lib = static_library('control',
  files('audit.cc', 'audit_page.cc', 'kill.cc', 'capability.cc', 'streams.cc'),
  include_directories: root_inc, dependencies: [pch_dep, gateway_dep, policy_dep])
control_dep = declare_dependency(link_with: control_lib, include_directories: root_inc,
  dependencies: [gateway_dep, policy_dep])
