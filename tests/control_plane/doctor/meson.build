cases += files('doctor_test.cc', 'database_test.cc', 'halos_site_test.cc', 'outside_test.cc',
               '../releases/docker_registry.cc')
needs += [cli_dep, token_support_dep]
