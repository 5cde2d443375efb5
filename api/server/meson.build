# The server as a class; main files and tests run it.
capabilities_dep = [admin_dep, console_dep, control_dep, feed_dep, openapi_dep,
                    resource_routes_dep]
server_lib = static_library('server',
  files('access_log.cc', 'async_log.cc', 'capabilities.cc', 'core_metrics.cc', 'credentials.cc',
        'metrics.cc', 'out_of_memory.cc', 'process_metrics.cc', 'request_facts.cc', 'server.cc',
        'service_routes.cc', 'token_file.cc', 'tracing.cc'),
  files('maintenance/capability.cc', 'maintenance/compaction_lag.cc',
        'maintenance/order_time.cc', 'maintenance/retention.cc',
        'maintenance/retention_cut.cc', 'maintenance/retention_sweep.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc,
  dependencies: [pch_dep, capabilities_dep, prometheus_dep, spdlog_dep, tracing_dep])
server_dep = declare_dependency(link_with: server_lib,
  include_directories: root_inc,
  dependencies: [capabilities_dep, tracing_dep])
