cli_adapter_lib = static_library('cli_adapter',
  files('applied_generations.cc', 'commands.cc', 'connection.cc', 'kind_schemas.cc',
        'lease_times.cc', 'monitor.cc', 'patient_leases.cc', 'program.cc', 'reaper.cc',
        'remote_leases.cc', 'run_log.cc', 'run_secrets.cc', 'runner.cc', 'session.cc',
        'subject.cc', 'subprocess.cc', 'work_queue.cc', 'worker.cc'),
  include_directories: root_inc,
  override_options: quick_to_compile,
  dependencies: [pch_dep, cli_resources_dep, server_dep])
cli_adapter_dep = declare_dependency(link_with: cli_adapter_lib,
  dependencies: [cli_resources_dep, server_dep])
