cases += files('gzip_test.cc', 'raw_client.cc', 'request_test.cc', 'router_test.cc',
               'trace_test.cc', 'transport_descriptor_test.cc', 'transport_park_test.cc',
               'transport_parser_test.cc', 'transport_stream_test.cc', 'transport_test.cc',
               'transport_memory_test.cc', 'transport_tls_test.cc')
needs += [support_dep, http_dep, ssl_dep]
