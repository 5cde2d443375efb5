cases += files('cli_test.cc', 'reload_test.cc', 'routes_test.cc', 'startup_test.cc')
