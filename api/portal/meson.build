# The portal file, launchers and enrollment scripts.
embedded_scripts = custom_target('scripts_generated.h',
  input: files('enroll.ps1', 'enroll.sh'), output: 'scripts_generated.h',
  command: [python, files('../../tools/embed.py'), '@OUTPUT@', 'api::scripts', '@INPUT@'])
generated_headers += embedded_scripts

portal_lib = static_library('portal',
  files('agent_config.cc', 'capability.cc', 'launchers.cc', 'portal.cc', 'quoting.cc'),
  embedded_scripts, override_options: quick_to_compile, include_directories: root_inc,
  dependencies: [pch_dep, control_dep, http_client_dep, re2_dep, yaml_dep])
portal_dep = declare_dependency(link_with: portal_lib,
  dependencies: [control_dep, policy_dep])
