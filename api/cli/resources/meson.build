# The commands of `halo` on resources. They are a library of their own, which compiles faster.
cli_resources_lib = static_library('cli_resources',
  files('apply.cc', 'commands.cc', 'delete.cc', 'differences.cc', 'documents.cc', 'follow.cc',
        'get.cc', 'history.cc', 'plan.cc', 'resource_client.cc', 'targets.cc', 'wait.cc',
        'preview.cc', 'removed.cc', 'restore.cc', 'revert.cc', 'tenant_checks.cc',
        'prune.cc', 'rehearsal.cc', 'reports.cc', 'selector.cc', 'undo_span.cc',
        'defaults.cc', 'deletion_forecast.cc', 'undo.cc', 'yaml_values.cc',
        'waiting_owner.cc', 'pause.cc'),
  include_directories: root_inc,
  override_options: quick_to_compile,
  dependencies: [pch_dep, cli_dep, re2_dep])
cli_resources_dep = declare_dependency(link_with: cli_resources_lib, dependencies: cli_dep)
