# The control plane. The kill switch and the audit are at its top.
subdir('shared')

control_lib = static_library('control',
  files('audit.cc', 'audit_monitor.cc', 'audit_page.cc', 'capability.cc', 'expected_head.cc',
        'kill.cc', 'kill_push.cc', 'kill_signer.cc', 'signed_routes.cc', 'streams.cc'),
  include_directories: root_inc, dependencies: [pch_dep, control_shared_dep])
control_dep = declare_dependency(link_with: control_lib, dependencies: control_shared_dep)

subdir('policy')
subdir('releases')
subdir('fleet')
subdir('people')
subdir('tokens')
subdir('scim')
subdir('budgets')
subdir('export')
subdir('controller')
subdir('requests')
subdir('console')
