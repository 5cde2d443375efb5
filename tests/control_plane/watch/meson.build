cases += files('audit_list_test.cc', 'cat_test.cc', 'watch_filter_test.cc')
needs += [engine_support_dep, engine_sqlite_dep, kill_client_dep]
