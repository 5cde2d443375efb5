cases += files('certificates_test.cc', 'compaction_lag_test.cc',
               'costly_cascade_test.cc', 'issuer_test.cc', 'logs_test.cc', 'long_reads_test.cc',
               'reconciliation_metrics_test.cc', 'server_test.cc', 'token_file_test.cc',
               'tracing_test.cc', 'audit_backfill_test.cc', 'out_of_memory_test.cc')
needs += [allocator_dep, collector_support_dep, engine_support_dep, memory_dep, server_dep,
          ssl_dep, token_support_dep]
