# Reads, checks and watches the policy directory, and assigns users by it. It knows no HTTP.
policy_lib = static_library('policy',
  files('assemble.cc', 'assign.cc', 'decode.cc', 'directory.cc', 'document.cc', 'faults.cc',
        'fields.cc', 'file_events.cc', 'findings.cc', 'governance.cc', 'harnesses.cc', 'load.cc',
        'merge.cc', 'messages.cc', 'policy.cc', 'secrets.cc', 'simple.cc', 'slips.cc',
        'snapshot.cc', 'spellings.cc', 'unenforced.cc', 'validate.cc',
        'validate_agents.cc', 'validate_fields.cc', 'validate_overlays.cc', 'validate_units.cc',
        'views.cc', 'watcher.cc', 'workloads.cc', 'yaml_tree.cc'),
  files('fields_kinds.cc', 'fields_root.cc', 'group_order.cc', 'reference.cc',
        'reference_schema.cc', 'role_bindings.cc', 'teams.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc,
  dependencies: [pch_dep, common_dep, crypto_dep, identity_dep, re2_dep])
policy_dep = declare_dependency(link_with: policy_lib, include_directories: root_inc,
  dependencies: [common_dep, identity_dep])

subdir('evidence')
subdir('proposals')
subdir('rollouts')
policy_actions_lib = static_library('policy_actions',
  evidence_sources, proposals_sources, rollouts_sources,
  override_options: quick_to_compile, include_directories: root_inc,
  dependencies: [pch_dep, http_client_dep, identity_dep, policy_dep, projections_dep, re2_dep])
policy_actions_dep = declare_dependency(link_with: policy_actions_lib,
  dependencies: [policy_dep, projections_dep])
