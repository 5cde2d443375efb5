# The programs, and how they are configured.
main_needs = [engine_postgres_dep, engine_sqlite_dep, import_dep, mirror_dep, server_dep]
main_lib = static_library('main_config',
  files('config_file.cc', 'database_metrics.cc', 'database_url.cc',
        'entities.cc', 'flag_rules.cc', 'halos_flags.cc',
        'identity_config.cc', 'identity_yaml.cc', 'listeners.cc', 'log_config.cc',
        'serve_config.cc', 'settings.cc', 'shutdown_limit.cc', 'signals.cc',
        'tracing_config.cc', 'values.cc', 'variables.cc', 'yaml_reader.cc'),
  files('copy_ends.cc', 'export_command.cc', 'import_command.cc', 'unimported.cc'),
  files('mirror_config.cc', 'new_store.cc'),
  include_directories: root_inc,
  override_options: quick_to_compile,
  dependencies: [pch_dep, main_needs])
main_dep = declare_dependency(link_with: main_lib, dependencies: main_needs)

halo_server = executable('halo-server', files('halo_server.cc'),
  install: true,
  include_directories: root_inc,
  override_options: quick_to_compile,
  dependencies: [allocator_dep, pch_dep, cli11_dep, main_dep, memory_dep])

halo_shadow = executable('halo-shadow', files('halo_shadow.cc'), install: true,
  override_options: quick_to_compile, dependencies: [pch_dep, main_dep, shadow_dep])

halo = executable('halo',
  files('controller_command.cc', 'doctor.cc', 'doctor_values.cc', 'halo.cc'),
  install: true,
  cpp_args: '-DHALO_VERSION="' + meson.project_version() + '"',
  override_options: quick_to_compile,
  dependencies: [pch_dep, cli_adapter_dep, cli_kinds_dep, cli11_dep, control_dep, main_dep])
