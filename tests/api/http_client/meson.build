cases += files('kept_connection_test.cc', 'transfer_test.cc')
needs += [collector_support_dep, http_client_dep, token_support_dep]
