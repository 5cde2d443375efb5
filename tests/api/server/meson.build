api_server_test = executable('api_server_test', files('certificates_test.cc', 'issuer_test.cc',
        'logs_test.cc', 'long_reads_test.cc', 'reconciliation_metrics_test.cc', 'server_test.cc',
        'token_file_test.cc', 'tracing_test.cc'),
  override_options: unoptimised,
  include_directories: root_inc,
  dependencies: [collector_support_dep, engine_support_dep, memory_dep, server_dep, ssl_dep,
                 token_support_dep])
test('api_server', api_server_test, protocol: 'gtest', suite: 'unit', timeout: 120)
