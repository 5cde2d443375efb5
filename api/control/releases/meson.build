# Releases in an OCI registry.
releases_lib = static_library('releases',
  files('artifacts.cc', 'bundle.cc', 'cache.cc', 'capability.cc', 'list.cc', 'registry.cc',
        'ring_state.cc', 'tracker.cc'),
  override_options: quick_to_compile, include_directories: root_inc,
  dependencies: [pch_dep, http_client_dep, control_shared_dep, re2_dep])
releases_dep = declare_dependency(link_with: releases_lib,
  dependencies: [http_client_dep, control_shared_dep])
