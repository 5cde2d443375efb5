cases += files('database_metrics_test.cc', 'database_url_test.cc', 'flag_test.cc',
               'halos_flags_test.cc',
               'identity_config_test.cc', 'settings_lookup_test.cc', 'settings_test.cc',
               'shutdown_limit_test.cc', 'signals_test.cc', 'tracing_config_test.cc')
needs += [support_dep, main_dep]
