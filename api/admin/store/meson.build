# The store's id, and states that are saved for a restore.
store_routes_sources = files('capability.cc', 'state_body.cc', 'streams.cc')
