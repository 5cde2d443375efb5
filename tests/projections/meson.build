subdir('cel')
subdir('conditions')

projections_test = executable('projections_test',
  files('audit_test.cc', 'compaction_test.cc', 'documents_test.cc', 'kill_commit_test.cc',
        'kill_list_test.cc', 'must_not_compile_test.cc',
        'recovery_test.cc', 'slots_test.cc',
        'registry_test.cc', 'resources/delete_rules_test.cc', 'resources/document_test.cc',
        'resources/facts_test.cc', 'resources/integrity_test.cc', 'resources/memory_test.cc',
        'resources/names_test.cc', 'resources/projection_test.cc', 'resources/references_test.cc',
        'resources/rules_test.cc', 'resources/serialisable_test.cc',
        'resources/tenant_scope_test.cc', 'saved_state_test.cc'),
  files('resources/delayed_deletion_test.cc', 'resources/tenant_bytes_test.cc'),
  cel_cases, conditions_cases,
  override_options: unoptimised,
  # For snippets that the compiler has to refuse.
  cpp_args: ['-DHALO_COMPILER="' + ' '.join(meson.get_compiler('cpp').cmd_array()) + '"',
             '-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"',
             '-DHALO_BUILD_ROOT="' + meson.project_build_root() + '"'],
  dependencies: [engine_support_dep, cel_dep, projections_dep, memory_dep])
test('projections', projections_test, protocol: 'gtest', suite: 'unit')

lists_and_statuses_test = executable('lists_and_statuses_test',
  files('search/json_scan_test.cc', 'search/lexer_test.cc',
        'search/like_test.cc', 'search/parser_test.cc',
        'search/spec_outline_test.cc'),
  files('resources/lists_test.cc', 'resources/marks_test.cc', 'search/evaluate_test.cc',
        'search/matcher_test.cc'),
  files('statuses/aggregate_test.cc', 'statuses/finalize_test.cc', 'statuses/pending_test.cc',
        'statuses/projection_test.cc', 'statuses/renewal_test.cc', 'statuses/report_test.cc',
        'statuses/settle_test.cc', 'statuses/storm_test.cc', 'rewind_test.cc',
        'host_renewals_test.cc'),
  override_options: unoptimised,
  dependencies: [engine_support_dep, projections_dep, memory_dep])
test('lists_and_statuses', lists_and_statuses_test, protocol: 'gtest', suite: 'unit')
