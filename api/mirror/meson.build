# The SQL mirror. It shares the rows of HyperFleet's tables with the export.
mirror_needs = [dispatch_dep, import_dep]
mirror_lib = static_library('mirror',
  files('changes.cc', 'masked_rows.cc', 'mirror.cc', 'tables.cc'),
  override_options: quick_to_compile, dependencies: [pch_dep, mirror_needs])
mirror_dep = declare_dependency(link_with: mirror_lib, dependencies: mirror_needs)
