# Who asks: tokens, their issuers' keys, tenants, and the proxies that are believed.
identity_lib = static_library('identity',
  files('authenticator.cc', 'base64.cc', 'bearer.cc', 'claim_path.cc',
        'discovery.cc', 'ed25519.cc', 'fetch.cc', 'identity_claim.cc', 'key_source.cc', 'keys.cc',
        'options.cc', 'secrets.cc', 'signatures.cc', 'tenant_headers.cc', 'token.cc',
        'grant.cc', 'token_cache.cc', 'trusted_proxies.cc', 'user_id.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc,
  dependencies: [pch_dep, common_dep, crypto_dep, engine_dep, http_client_dep, http_dep, json_dep,
                 icu_dep, projections_dep, re2_dep])
identity_dep = declare_dependency(link_with: identity_lib, include_directories: root_inc,
  dependencies: [common_dep, engine_dep, http_dep, json_dep, projections_dep])
