# The tokens of scripts and adapters, each with a role and an end.
service_tokens_sources = files('capability.cc', 'expiry.cc', 'gate.cc', 'route_list.cc', 'token.cc')
