# Capabilities use these flags and metrics. Compiled into the library of api/dispatch.
capability_sources = files('flag.cc')
