# Releases in an OCI registry.
releases_lib = static_library('releases',
  files('capability.cc'),
  include_directories: root_inc, dependencies: [pch_dep, http_client_dep, portal_dep])
releases_dep = declare_dependency(link_with: releases_lib,
  dependencies: [http_client_dep, portal_dep])
