# One connection: its address, its socket, its statements and its errors.
postgres_sources += files('address.cc', 'authorities.cc', 'connection.cc', 'host_lookup.cc',
  'nested_limits.cc', 'params.cc', 'query_times.cc', 'reconnect.cc', 'result.cc', 'server_facts.cc',
  'server_picker.cc', 'silence.cc', 'socket_wait.cc', 'sqlstate.cc', 'stats.cc', 'timelines.cc',
  'url_source.cc', 'vacuum_watch.cc')
