# Who may do what. It is compiled in the unit of dispatch/.
access_sources = files('admission.cc', 'authorization.cc', 'caller.cc', 'visibility.cc')
