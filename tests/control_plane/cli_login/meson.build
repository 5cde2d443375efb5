cases += files('cli_login_test.cc', 'contexts_test.cc')
