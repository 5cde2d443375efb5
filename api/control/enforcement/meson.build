enforcement_sources = files('bearers.cc', 'capability.cc', 'flag_gate.cc', 'flags.cc',
  'proxy_check.cc', 'proxy_groups.cc', 'variants.cc')
