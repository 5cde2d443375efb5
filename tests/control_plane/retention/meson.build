cases += files('signed_entries_test.cc',
               'cut_test.cc', 'fixture.cc', 'served_test.cc', 'sweep_test.cc',
               '../export/receiver.cc')
needs += [engine_postgres_dep, engine_sqlite_dep, server_dep]
