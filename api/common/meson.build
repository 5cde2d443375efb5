# Helpers that every folder of api may use.
version_template = configure_file(input: 'version.cc.in', output: 'version.cc.with_version',
  configuration: {'VERSION': meson.project_version(), 'COMMIT': '@COMMIT@', 'TIME': '@TIME@'})
version_commit = vcs_tag(input: version_template, output: 'version.cc.with_commit',
  command: ['git', 'rev-parse', '--short=12', 'HEAD'], replace_string: '@COMMIT@',
  fallback: 'unknown')
version_source = vcs_tag(input: version_commit, output: 'version.cc',
  command: ['git', 'log', '-1', '--format=%cI'], replace_string: '@TIME@', fallback: 'unknown')
version_lib = static_library('version', version_source, include_directories: root_inc)

common_lib = static_library('common',
  files('amounts.cc', 'durable_file.cc', 'flag.cc', 'json_fields.cc', 'json_path.cc', 'quoting.cc',
        'runner_lease.cc', 'terminal_text.cc', 'text_file.cc', 'text_reader.cc',
        'typed_groups.cc', 'typed_token.cc', 'workers.cc', 'yaml.cc', 'yaml_scanner.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc,
  dependencies: [pch_dep, base_dep, icu_dep, json_dep, re2_dep])
common_dep = declare_dependency(link_with: common_lib, include_directories: root_inc,
  dependencies: [base_dep, icu_dep, json_dep])
