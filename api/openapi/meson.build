# The OpenAPI document, and the routes that show it.
control_plane_parts = []
foreach name : ['base', 'undo', 'control', 'fleet', 'policy', 'portal', 'releases', 'people',
                'requests', 'tokens', 'self_service', 'console', 'scim', 'budgets', 'export',
                'scim_protocol', 'service', 'governance', 'service_tokens', 'erasure', 'recovery',
                'enforcement', 'engine', 'store', 'kinds', 'leases']
  control_plane_parts += files('control_plane' / name + '.yaml')
endforeach
control_plane_header = custom_target('control_plane_generated.h',
  input: control_plane_parts, output: 'control_plane_generated.h',
  command: [python, embed, '@OUTPUT@', 'api::control_plane', '@INPUT@'])
generated_headers += control_plane_header
openapi_lib = static_library('openapi',
  files('capability.cc', 'components.cc', 'control_plane.cc', 'descriptions.cc', 'document.cc',
        'page.cc', 'schemas.cc', 'spec_types.cc'),
  control_plane_header,
  include_directories: root_inc, link_with: version_lib,
  override_options: quick_to_compile,
  dependencies: [pch_dep, resource_routes_dep])
openapi_dep = declare_dependency(link_with: openapi_lib,
  include_directories: root_inc, dependencies: [resource_routes_dep])
