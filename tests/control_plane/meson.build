# The cases of the control plane, over real server processes.
plane_needs = [people_dep, openapi_support_dep, server_support_dep]
plane_args = ['-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"']
plane_lib = static_library('plane', files('plane.cc'), link_with: common_lib,
  override_options: unoptimised, cpp_args: plane_args, dependencies: plane_needs)

# Each folder is one program, and lists its sources in `cases`.
foreach area : ['fleet', 'kill', 'policy', 'portal', 'releases', 'shadow',
                'people', 'requests', 'tokens', 'commands', 'console_api', 'scim', 'budgets',
                'export', 'import', 'controller', 'doctor']
  needs = []
  subdir(area)
  program = executable(area + '_cases_test', cases, link_with: plane_lib,
    override_options: unoptimised, cpp_args: plane_args, dependencies: [plane_needs, needs])
  test(area + '_cases', program, protocol: 'gtest', suite: ['e2e', 'control_plane'],
    is_parallel: false, timeout: 600, depends: [halo_server, halo, halo_shadow])
endforeach
