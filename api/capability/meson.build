# What a capability is made of. Compiled into the library of api/dispatch.
capability_sources = files('flag.cc')
