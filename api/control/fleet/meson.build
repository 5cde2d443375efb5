# Enrollment with its launchers and scripts, devices, reports and posture.
embedded_scripts = custom_target('scripts_generated.h',
  input: files('enroll.ps1', 'enroll.sh'), output: 'scripts_generated.h',
  command: [python, embed, '@OUTPUT@', 'api::scripts', '@INPUT@'])
generated_headers += embedded_scripts

fleet_lib = static_library('fleet',
  files('agent_config.cc', 'capability.cc', 'device_gate.cc', 'devices.cc', 'enroll.cc', 'hosts.cc',
        'launch.cc', 'launchers.cc', 'owners.cc', 'posture.cc', 'report.cc', 'scripts.cc',
        'sighting_writer.cc', 'view.cc'),
  embedded_scripts,
  include_directories: root_inc, dependencies: [pch_dep, releases_dep])
fleet_dep = declare_dependency(link_with: fleet_lib, dependencies: releases_dep)
