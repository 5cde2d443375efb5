cli_needs = [store_dep, projections_dep, schemas_dep, file_dep, engine_postgres_dep, http_client_dep,
             identity_dep, policy_dep, policy_actions_dep, control_dep, crypto_dep, memory_dep,
             mirror_dep, import_dep]
cli_lib = static_library('cli',
  files('agents.cc', 'audit.cc', 'audit_copy.cc', 'audit_list.cc', 'audit_proof.cc', 'backup.cc',
        'budgets.cc', 'cat.cc', 'client.cc', 'command.cc', 'completion.cc', 'contexts.cc',
        'devices.cc', 'devices_enroll.cc', 'diff.cc', 'experiments.cc', 'freeze.cc', 'journal.cc',
        'kill.cc', 'login.cc', 'new_files.cc', 'patch.cc', 'policy.cc', 'policy_reference.cc',
        'policy_source.cc', 'print.cc', 'progress.cc', 'replay.cc', 'report.cc', 'requests.cc',
        'rollouts.cc', 'scim.cc', 'self_service.cc', 'service_tokens.cc', 'signed_chain.cc',
        'state_json.cc', 'storage.cc', 'style.cc', 'terminal.cc', 'toggles.cc', 'trim.cc',
        'usage.cc', 'users.cc', 'users_erase.cc', 'yaml_output.cc'),
  files('grants.cc', 'recover.cc', 'recover_orders.cc', 'recover_save.cc', 'restore_backup.cc',
        'store.cc', 'token_file.cc'),
  files('program_records.cc', 'record_schema.cc', 'row_printer.cc', 'store_layout.cc',
        'stream_place.cc'),
  files('doctor/database.cc', 'doctor/doctor.cc', 'doctor/files.cc', 'doctor/forge.cc',
        'doctor/issuers.cc', 'doctor/registry.cc', 'doctor/rules.cc', 'doctor/server.cc',
        'doctor/lineage.cc', 'doctor/sql_mirror.cc', 'doctor/store.cc', 'doctor/streams.cc',
        'doctor/teams.cc', 'doctor/backlog.cc'),
  files('init/answers.cc', 'init/first_store.cc', 'init/init.cc', 'init/texts.cc'),
  include_directories: root_inc,
  override_options: quick_to_compile,
  dependencies: [pch_dep, cli_needs])
cli_dep = declare_dependency(link_with: cli_lib, dependencies: cli_needs)

subdir('resources')
subdir('kinds')
subdir('adapter')
