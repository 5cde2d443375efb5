http_lib = static_library('http',
  files('gzip.cc', 'host_and_port.cc', 'id_random.cc', 'path_prefix.cc', 'problem.cc',
        'process_memory.cc', 'request.cc', 'response.cc', 'router.cc', 'scim_error.cc', 'tls.cc',
        'trace.cc', 'transport.cc', 'transport_answer.cc',
        'transport_connection.cc', 'transport_drain.cc', 'transport_exchange.cc',
        'transport_memory.cc', 'transport_parser.cc', 'transport_stream.cc', 'transport_tls.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc,
  dependencies: [pch_dep, base_dep, json_dep, ssl_dep, third_party_dep, zlib_dep])
http_dep = declare_dependency(link_with: http_lib, dependencies: [base_dep, json_dep, zlib_dep])
