cli_needs = [projections_dep, schemas_dep, file_dep, engine_postgres_dep, http_client_dep,
             identity_dep, policy_dep, policy_actions_dep, control_dep, crypto_dep, memory_dep]
cli_lib = static_library('cli',
  files('audit_copy.cc', 'audit_list.cc', 'audit_proof.cc', 'signed_chain.cc'),
  files('audit.cc', 'backup.cc', 'cat.cc', 'client.cc', 'devices.cc', 'diff.cc', 'journal.cc',
        'kill.cc', 'policy.cc', 'print.cc', 'replay.cc', 'state_json.cc', 'storage.cc',
        'terminal.cc', 'trim.cc'),
  files('experiments.cc', 'patch.cc', 'report.cc', 'requests.cc', 'rollouts.cc',
        'self_service.cc', 'toggles.cc', 'users.cc'),
  files('policy_reference.cc'),
  files('agents.cc', 'budgets.cc', 'command.cc', 'freeze.cc', 'scim.cc'),
  files('doctor/database.cc', 'doctor/doctor.cc', 'doctor/files.cc', 'doctor/issuers.cc',
        'doctor/registry.cc', 'doctor/rules.cc', 'doctor/server.cc', 'doctor/store.cc'),
  files('doctor/forge.cc', 'progress.cc'),
  files('completion.cc', 'policy_source.cc', 'style.cc', 'usage.cc', 'yaml_output.cc'),
  files('contexts.cc', 'login.cc'),
  files('devices_enroll.cc', 'init/answers.cc', 'init/init.cc', 'init/texts.cc', 'new_files.cc'),
  include_directories: root_inc,
  override_options: quick_to_compile,
  dependencies: [pch_dep, cli_needs])
cli_dep = declare_dependency(link_with: cli_lib, dependencies: cli_needs)

subdir('resources')
