# `halo-server import` and `export`: foreign formats, and the checks of a copy.
import_needs = [control_dep, identity_dep, resource_routes_dep]
import_lib = static_library('import',
  files('checker.cc', 'halos.cc', 'halos_audit.cc', 'halos_controller.cc', 'halos_fleet.cc',
        'halos_governance.cc', 'halos_people.cc', 'import.cc', 'journal_builder.cc', 'lines.cc'),
  files('halos_export.cc', 'halos_lines.cc', 'hyperfleet_export.cc', 'hyperfleet_import.cc',
        'hyperfleet_tables.cc', 'live_state.cc'),
  files('foreign_tables.cc', 'halos_reviews.cc', 'halos_tables.cc', 'hyperfleet_rows.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, import_needs])
import_dep = declare_dependency(link_with: import_lib, dependencies: import_needs)
