# Background work on the store. Compiled into the library of api/dispatch.
maintenance_sources = files('capability.cc', 'compaction.cc', 'order_time.cc', 'sweeper.cc')
