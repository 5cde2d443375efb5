# Enrollment with its launchers and scripts, devices, reports, posture and DLP findings.
devices_sources = files('agent_config.cc', 'capability.cc', 'device_gate.cc', 'devices.cc',
  'dlp.cc', 'enroll.cc', 'hosts.cc', 'launch.cc', 'launchers.cc', 'owners.cc', 'posture.cc',
  'report.cc', 'scripts.cc', 'sighting_writer.cc', 'view.cc')

embedded_scripts = custom_target('scripts_generated.h',
  input: files('enroll.ps1', 'enroll.sh'), output: 'scripts_generated.h',
  command: [python, embed, '@OUTPUT@', 'api::scripts', '@INPUT@'])
generated_headers += embedded_scripts
