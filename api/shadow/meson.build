# The parts of halo-shadow. api/main/halo_shadow.cc puts them together.
shadow_needs = [http_client_dep, policy_dep, server_dep]
shadow_lib = static_library('shadow',
  files('config.cc', 'cost.cc', 'effects.cc', 'file_store.cc', 'job.cc', 'pair_file.cc', 'plan.cc',
        'policy_source.cc', 'postgres_store.cc', 'raw_json.cc', 'replay.cc', 'runner.cc',
        'sealing.cc', 'service.cc', 'upstream_headers.cc'),
  override_options: quick_to_compile, dependencies: [pch_dep, cli11_dep, re2_dep, shadow_needs])
shadow_dep = declare_dependency(link_with: shadow_lib, dependencies: shadow_needs)
