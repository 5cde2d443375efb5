cases += files('access_test.cc', 'commands_test.cc', 'expiry_test.cc', 'import_test.cc',
               'life_test.cc')
needs += [kill_client_dep, token_support_dep]
