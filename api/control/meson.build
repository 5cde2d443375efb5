# The routes of the control plane.
control_lib = static_library('control',
  files('audit.cc', 'audit_monitor.cc', 'audit_page.cc', 'capability.cc', 'expected_head.cc',
        'kill.cc', 'kill_push.cc', 'kill_signer.cc', 'signed_routes.cc', 'streams.cc'),
  include_directories: root_inc, dependencies: [pch_dep, gateway_dep, policy_dep])
control_dep = declare_dependency(link_with: control_lib, include_directories: root_inc,
  dependencies: [gateway_dep, policy_dep])
