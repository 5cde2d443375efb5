# Who is alive, and whether a read is proven.
engine_sources += files('heartbeat.cc', 'proof.cc', 'roster.cc')
