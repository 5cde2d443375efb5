cases += files('document_test.cc', 'page_test.cc', 'routes_test.cc')
needs += [engine_support_dep, memory_dep, openapi_support_dep, server_dep]
