# The leases that clients take over HTTP.
leases_sources = files('capability.cc')
