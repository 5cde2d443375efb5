# The edge: HTTP, routes and commands. Libraries that are headers only are compiled once.
third_party_lib = static_library('third_party',
  files('third_party_net.cc'),
  include_directories: root_inc, dependencies: [boost_dep, threads_dep])
third_party_dep = declare_dependency(link_with: third_party_lib,
  dependencies: [boost_dep, threads_dep])

version_template = configure_file(input: 'version.cc.in', output: 'version.cc.with_version',
  configuration: {'VERSION': meson.project_version(), 'COMMIT': '@COMMIT@', 'TIME': '@TIME@'})
version_commit = vcs_tag(input: version_template, output: 'version.cc.with_commit',
  command: ['git', 'rev-parse', '--short=12', 'HEAD'], replace_string: '@COMMIT@',
  fallback: 'unknown')
version_source = vcs_tag(input: version_commit, output: 'version.cc',
  command: ['git', 'log', '-1', '--format=%cI'], replace_string: '@TIME@', fallback: 'unknown')
version_lib = static_library('version', version_source, include_directories: root_inc)

text_file_lib = static_library('text_file', files('text_file.cc'),
  include_directories: root_inc, dependencies: [pch_dep, base_dep])
json_fields_lib = static_library('json_fields', files('json_fields.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, base_dep, json_dep])

subdir('http')
subdir('http_client')
subdir('tracing')
subdir('identity')
subdir('capability')
subdir('maintenance')
subdir('dispatch')
subdir('spec_schema')
subdir('policy')
subdir('evidence')
subdir('proposals')
subdir('rollouts')
subdir('limiter')
subdir('roles')
subdir('gateway')
subdir('control')
subdir('policy_routes')
subdir('portal')
subdir('releases')
subdir('fleet')
subdir('people')
subdir('resources')
subdir('tokens')
subdir('scim')
subdir('budgets')
subdir('export')
subdir('controller')
subdir('requests')
subdir('import')
subdir('self_service')
subdir('console')
subdir('feed')
subdir('openapi')
subdir('shadow')
subdir('server')
subdir('main')
subdir('cli')
