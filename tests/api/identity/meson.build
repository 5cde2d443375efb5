cases += files('authenticator_test.cc', 'base64_test.cc', 'claim_path_test.cc',
               'discovery_test.cc', 'fetch_test.cc', 'token_cache_test.cc',
               'identity_claim_test.cc', 'key_source_test.cc', 'keys_test.cc', 'options_test.cc',
               'tenant_headers_test.cc', 'token_test.cc', 'trusted_proxies_test.cc',
               'token_changes_test.cc', 'token_rfc_test.cc')
needs += [support_dep, token_support_dep, identity_dep]
