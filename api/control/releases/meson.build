# Releases in an OCI registry.
releases_sources = files('artifacts.cc', 'bundle.cc', 'cache.cc', 'capability.cc', 'list.cc',
  'registry.cc', 'ring_state.cc', 'tracker.cc')
