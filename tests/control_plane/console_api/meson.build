cases += files('changes_test.cc', 'figures_test.cc', 'lists_test.cc', 'self_service_test.cc',
               '../releases/docker_registry.cc')
needs += [kill_client_dep]
