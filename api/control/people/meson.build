# Logins and sessions.
people_lib = static_library('people',
  files('capability.cc', 'claims.cc', 'cookie.cc', 'gate.cc', 'login.cc', 'logout.cc',
        'operator_login.cc', 'provider.cc', 'sessions.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, control_shared_dep])
people_dep = declare_dependency(link_with: people_lib, dependencies: [control_shared_dep])
