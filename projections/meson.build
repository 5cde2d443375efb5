subdir('search')
statuses_sources = files(
  'resources/conditions.cc', 'resources/finalize.cc', 'resources/report.cc',
  'resources/settle.cc', 'resources/settle_forecast.cc', 'statuses/aggregate.cc',
  'statuses/document.cc', 'statuses/image.cc', 'statuses/indexes.cc', 'statuses/last_known.cc',
  'statuses/pending.cc', 'statuses/reconciled.cc', 'statuses/renewal.cc', 'statuses/state.cc',
  'statuses/stream.cc')
list_sources = files('resources/candidates.cc', 'resources/lists.cc', 'resources/marks.cc')
control_plane_sources = files('all.cc', 'audit_debts.cc', 'expiry.cc', 'lineage.cc',
  'devices/devices.cc', 'devices/enrollments.cc', 'devices/host_renewals.cc',
  'devices/reports.cc', 'devices/sightings.cc', 'people/credentials.cc', 'people/effects.cc',
  'people/requests.cc', 'people/sessions.cc', 'recovery.cc', 'removals.cc', 'scim/directory.cc',
  'resources/generations.cc', 'scim/drafts.cc')

subdir('cel')
conditions_sources = files('conditions/redaction.cc', 'conditions/rules.cc')

projections_lib = static_library('projections',
  search_files + files('audit.cc', 'audit_index.cc', 'documents.cc', 'kill_list.cc',
        'point_in_time.cc', 'registry.cc', 'resources/create.cc', 'resources/document.cc',
        'resources/drafts.cc', 'resources/entry.cc', 'resources/facts.cc',
        'resources/force_delete.cc', 'resources/image.cc', 'resources/indexes.cc',
        'resources/names.cc', 'resources/order.cc', 'resources/patch.cc',
        'resources/references.cc', 'resources/removal.cc', 'resources/rollback.cc',
        'resources/delayed_deletion.cc', 'resources/tenant_bytes.cc',
        'resources/remove.cc', 'resources/state.cc', 'resources/tenant_scope.cc', 'saved_text.cc'),
  files('audit_cut.cc', 'audit_redaction.cc', 'rewind.cc'),
  conditions_sources, list_sources, statuses_sources,
  include_directories: root_inc, dependencies: [pch_dep, cel_dep, engine_dep, schemas_dep])
# Each keyed projection instantiates large templates, which are slow to optimise.
control_plane_projections_lib = static_library('control_plane_projections', control_plane_sources,
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, engine_dep, schemas_dep])
projections_dep = declare_dependency(link_with: [control_plane_projections_lib, projections_lib],
  include_directories: root_inc, dependencies: [engine_dep, schemas_dep])
