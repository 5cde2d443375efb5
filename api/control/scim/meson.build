# SCIM provisioning and the directory.
scim_sources = files('capability.cc', 'change.cc', 'deprovision.cc', 'discovery.cc', 'filter.cc',
  'group_change.cc', 'group_name.cc', 'input.cc', 'listings.cc', 'reads.cc', 'representation.cc',
  'search.cc', 'stored_mode.cc', 'user_change.cc', 'writes.cc')
