# The control plane. The kill switch and the audit are at its top.
foreach folder : ['shared', 'policy', 'releases', 'fleet', 'people', 'tokens', 'scim', 'budgets',
                  'export', 'governance', 'controller', 'requests', 'service_tokens', 'console',
                  'erasure', 'recovery', 'enforcement', 'store', 'kinds', 'leases']
  subdir(folder)
endforeach
top_sources = files('audit.cc', 'audit_monitor.cc', 'audit_names.cc', 'audit_page.cc',
  'audit/capability.cc', 'expected_head.cc', 'kill.cc', 'kill_push.cc', 'kill_room.cc',
  'kill_signer.cc', 'signed_routes.cc', 'kills/capability.cc')

# A unit spends about five seconds on templates that all of these folders use, so they share a few.
control_units = {
  'control': [shared_sources, top_sources, policy_routes_sources, export_sources,
              governance_sources, controller_sources],
  'control_fleet': [releases_sources, fleet_sources, embedded_scripts, requests_sources,
                    console_sources],
  'control_people': [people_sources, tokens_sources, scim_sources, budgets_sources,
                     service_tokens_sources, store_routes_sources],
  'control_recovery': [erasure_sources, recovery_sources, enforcement_sources, kinds_sources,
                       leases_sources],
}
control_needs = [dispatch_dep, http_client_dep, policy_actions_dep, spec_schema_dep]
control_libs = [web_files_lib]
foreach name, sources : control_units
  control_libs += static_library(name, sources, override_options: quick_to_compile,
    include_directories: root_inc, dependencies: [pch_dep, control_needs, icu_dep, re2_dep])
endforeach
control_dep = declare_dependency(link_with: control_libs, dependencies: control_needs)
