cli_needs = [store_dep, projections_dep, schemas_dep, engine_sqlite_dep, engine_postgres_dep,
             http_client_dep, identity_dep, policy_dep, policy_actions_dep, control_dep, crypto_dep,
             memory_dep, mirror_dep, import_dep]
cli_sources = []
foreach folder : ['core', 'store', 'control']
  subdir(folder)
endforeach
cli_lib = static_library('cli', cli_sources,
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
