cli_lib = static_library('cli',
  files('audit.cc', 'cat.cc', 'diff.cc', 'journal.cc', 'print.cc', 'replay.cc',
        'state_json.cc', 'storage.cc', 'trim.cc'),
  include_directories: root_inc,
  override_options: quick_to_compile,
  dependencies: [pch_dep, projections_dep, schemas_dep, file_dep, engine_postgres_dep])
cli_dep = declare_dependency(link_with: cli_lib,
  dependencies: [projections_dep, schemas_dep, file_dep, engine_postgres_dep])

halo = executable('halo', files('../main/halo.cc'), install: true,
  cpp_args: '-DHALO_VERSION="' + meson.project_version() + '"',
  override_options: quick_to_compile,
  dependencies: [pch_dep, cli_dep, cli11_dep])
