cases += files('rate_limit_test.cc',
               'config_test.cc', 'fixture.cc', 'formats_test.cc', 'heads_test.cc', 'receiver.cc',
               'refusals_test.cc', 'relay.cc', 'sinks_test.cc', 'syslog_test.cc',
               'threads_test.cc')
needs += [control_dep, engine_sqlite_dep, ssl_dep]
