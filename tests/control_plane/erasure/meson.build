cases += files('erasure_test.cc', 'fixture.cc', 'free_space_test.cc', 'orders_test.cc',
               'subject_test.cc', '../requests/forge.cc')
needs += [engine_sqlite_dep]
