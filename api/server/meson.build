# The server as a class; main files and tests run it.
version_template = configure_file(input: 'version.cc.in', output: 'version.cc.with_version',
  configuration: {'VERSION': meson.project_version(), 'COMMIT': '@COMMIT@', 'TIME': '@TIME@'})
version_commit = vcs_tag(input: version_template, output: 'version.cc.with_commit',
  command: ['git', 'rev-parse', '--short=12', 'HEAD'], replace_string: '@COMMIT@',
  fallback: 'unknown')
version_source = vcs_tag(input: version_commit, output: 'version.cc',
  command: ['git', 'log', '-1', '--format=%cI'], replace_string: '@TIME@', fallback: 'unknown')
version_lib = static_library('version', version_source, include_directories: root_inc)

server_lib = static_library('server',
  files('access_log.cc', 'async_log.cc', 'identity_metrics.cc', 'metrics.cc',
        'process_metrics.cc', 'request_facts.cc', 'server.cc', 'service_routes.cc',
        'token_file.cc', 'tracing.cc'),
  link_with: version_lib,
  include_directories: root_inc,
  dependencies: [pch_dep, control_dep, dispatch_dep, feed_dep, openapi_dep, prometheus_dep,
                 resource_routes_dep, spdlog_dep, tracing_dep])
server_dep = declare_dependency(link_with: server_lib,
  include_directories: root_inc,
  dependencies: [control_dep, dispatch_dep, feed_dep, openapi_dep, resource_routes_dep,
                 tracing_dep])
