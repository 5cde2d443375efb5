# The cases of the control plane, over real server processes.
plane_needs = [control_dep, openapi_support_dep, server_support_dep]
plane_args = ['-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"']
plane_lib = static_library('plane', files('plane.cc'), link_with: common_lib,
  override_options: unoptimised, cpp_args: plane_args, dependencies: plane_needs)

# The folders of a program add their sources to `cases` and their libraries to `needs`.
foreach name, folders : {
  'fleet_cases': ['devices', 'kills', 'policy', 'portal', 'releases', 'budgets'],
  'people_cases': ['people', 'tokens', 'console_api', 'scim', 'enforcement'],
  'controller_cases': ['requests', 'commands', 'controller'],
  'data_cases': ['export', 'import', 'shadow', 'doctor'],
  'first_use_cases': ['init', 'shell', 'cli_login', 'watch', 'resources', 'service_tokens',
                      'teams', 'kinds', 'leases'],
  'recovery_cases': ['undo', 'lost', 'retention', 'erasure', 'irreversible'],
}
  cases = []
  needs = []
  foreach folder : folders
    subdir(folder)
  endforeach
  program = executable(name + '_test', cases, link_with: plane_lib,
    override_options: unoptimised, cpp_args: plane_args, dependencies: [plane_needs, needs])
  suites = ['e2e', 'control_plane', 'servers'] + (name == 'fleet_cases' ? ['quick'] : [])
  test(name, program, protocol: 'gtest', suite: suites, is_parallel: false,
    timeout: 600, env: {'HALO_TEST_SHARDS': '3'},
    depends: [halo_server, halo, halo_shadow, stepped_clock])
endforeach
