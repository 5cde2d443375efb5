# The routes of resources.
resource_routes_lib = static_library('resource_routes',
  files('bodies.cc', 'capability.cc', 'change_text.cc', 'changes.cc', 'fields.cc', 'history.cc',
        'list_cursor.cc', 'list_params.cc', 'lists.cc', 'mutations.cc', 'operations.cc',
        'problems.cc', 'reads.cc', 'reconciliations.cc', 'removed.cc', 'report_body.cc',
        'resource_mutation.cc', 'routes.cc', 'settling.cc', 'spec_check.cc', 'statuses.cc'),
  files('delay_clock.cc', 'deletion_job.cc', 'kind_routes.cc', 'merge_patch.cc',
        'pause.cc', 'service_record.cc'),
  files('removed_list.cc', 'restore.cc', 'revert.cc', 'rollback_plan.cc', 'undo.cc',
        'undo_order.cc', 'undo_plan.cc', 'undo_replacements.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc,
  dependencies: [pch_dep, dispatch_dep, projections_dep, spec_schema_dep])
resource_routes_dep = declare_dependency(link_with: resource_routes_lib,
  include_directories: root_inc, dependencies: [dispatch_dep, projections_dep, spec_schema_dep])
