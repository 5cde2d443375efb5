cases += files('claims_test.cc', 'company_login_test.cc', 'login_test.cc', 'open_test.cc',
               'providers_test.cc', 'sessions_test.cc', 'stand_in.cc', 'user_routes_test.cc')
needs += [token_support_dep]
