# Shares connections, and knows which incarnation each one reaches.
postgres_sources += files('incarnation.cc', 'lives.cc', 'pool.cc', 'session.cc', 'watchdog.cc')
