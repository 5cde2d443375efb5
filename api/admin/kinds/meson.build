# Kinds in the journal, and the comparison of the replicas' files.
kinds_sources = files('capability.cc', 'change.cc', 'effects.cc', 'mistakes.cc', 'peers.cc',
                      'routes.cc')
