# Requests of ours to other servers: the one place that knows libcurl.
http_client_lib = static_library('http_client',
  files('authorities.cc', 'kept_connection.cc', 'query.cc', 'rate_limit.cc', 'transfer.cc',
        'uplink.cc', 'webhook_signature.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc,
  dependencies: [pch_dep, common_dep, crypto_dep, curl_dep, ssl_dep])
http_client_dep = declare_dependency(link_with: http_client_lib, include_directories: root_inc,
  dependencies: [base_dep])
