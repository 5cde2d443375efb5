cases += files('dispatcher_test.cc', 'idempotency_test.cc', 'park_test.cc', 'places_test.cc')
needs += [engine_support_dep, dispatch_dep, memory_dep, projections_dep, token_support_dep,
          server_dep]
