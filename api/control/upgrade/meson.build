# The status and the end of an upgrade.
upgrade_sources = files('capability.cc', 'status.cc')
