cases += files('apply_test.cc', 'documents_test.cc', 'fixture.cc', 'get_test.cc', 'relay.cc',
               'gates_test.cc', 'secrets_test.cc', 'wait_test.cc')
cases += files('callers_test.cc', 'hyperfleet_clients_test.cc')
cases += files('kind_effects_test.cc', 'kinds_test.cc', 'pipeline_test.cc')
needs += [cli_adapter_dep, cli_kinds_dep, token_support_dep]
