# The routes about the store itself.
foreach folder : ['kinds', 'leases', 'store']
  subdir(folder)
endforeach
admin_lib = static_library('admin', kinds_sources, leases_sources, store_routes_sources,
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, dispatch_dep, spec_schema_dep])
admin_dep = declare_dependency(link_with: admin_lib, dependencies: [dispatch_dep, spec_schema_dep])
