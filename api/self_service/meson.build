# What a user has and may ask for.
self_service_lib = static_library('self_service',
  files('capability.cc', 'profile.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, requests_dep])
self_service_dep = declare_dependency(link_with: self_service_lib,
  dependencies: [people_dep, policy_views_dep, requests_dep])
