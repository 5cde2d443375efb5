# The folders of a program add their sources to `cases` and their libraries to `needs`.
foreach name, folders : {
  'api_libraries': ['http', 'http_client', 'tracing', 'spec_schema', 'policy'],
  'api_dispatch': ['common', 'identity', 'replica', 'access', 'dispatch'],
  'api_routes': ['control', 'resources', 'openapi'],
  'api_server': ['feed', 'server'],
  'api_programs': ['cli', 'main'],
}
  cases = []
  needs = []
  foreach folder : folders
    subdir(folder)
  endforeach
  program = executable(name + '_test', cases, override_options: unoptimised,
    cpp_args: '-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"',
    include_directories: root_inc, dependencies: needs)
  test(name, program, protocol: 'gtest', suite: 'unit', timeout: 120)
endforeach

subdir('cases')
subdir('renewals')
