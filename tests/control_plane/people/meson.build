cases += files('login_test.cc', 'open_test.cc', 'sessions_test.cc')
needs += [token_support_dep]
