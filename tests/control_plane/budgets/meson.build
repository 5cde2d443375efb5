cases += files('routes_test.cc', 'store_test.cc', 'window_test.cc')
needs += [control_dep]
