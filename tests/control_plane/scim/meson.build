cases += files('access_test.cc', 'protocol_test.cc', 'rules_test.cc')
needs += [kill_client_dep]
