# The OpenAPI document, and the routes that show it.
openapi_lib = static_library('openapi',
  files('capability.cc', 'components.cc', 'document.cc', 'page.cc', 'schemas.cc'),
  include_directories: root_inc,
  override_options: quick_to_compile,
  dependencies: [pch_dep, resource_routes_dep])
openapi_dep = declare_dependency(link_with: openapi_lib,
  include_directories: root_inc, dependencies: [resource_routes_dep])
