# Logins and sessions.
people_sources = files('capability.cc', 'claims.cc', 'cli_login.cc', 'cookie.cc', 'gate.cc',
  'login.cc', 'logout.cc', 'operator_login.cc', 'page.cc', 'provider.cc', 'sessions.cc')
