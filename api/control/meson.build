# The control plane has a folder for each feature.
foreach folder : ['shared', 'kills', 'audit', 'policy', 'releases', 'devices', 'people', 'tokens',
  'scim', 'budgets', 'governance', 'controller', 'requests', 'service_tokens', 'erasure',
  'recovery', 'enforcement']
  subdir(folder)
endforeach

# A unit spends about five seconds on templates that all of these folders use, so they share a few.
control_units = {
  'control': [shared_sources, kills_sources, audit_sources, policy_routes_sources, export_sources,
              governance_sources, controller_sources],
  'control_devices': [releases_sources, devices_sources, embedded_scripts, requests_sources,
                      erasure_sources, recovery_sources],
  'control_people': [people_sources, tokens_sources, scim_sources, budgets_sources,
                     service_tokens_sources, enforcement_sources],
}
control_needs = [admin_dep, dispatch_dep, http_client_dep, policy_actions_dep]
control_libs = []
foreach name, sources : control_units
  control_libs += static_library(name, sources, override_options: quick_to_compile,
    include_directories: root_inc, dependencies: [pch_dep, control_needs, icu_dep, re2_dep])
endforeach
control_dep = declare_dependency(link_with: control_libs, dependencies: control_needs)
