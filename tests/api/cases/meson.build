# The behaviour cases, written once; each program that links them brings its worlds.
cases_lib = static_library('api_cases',
  files('audit_cases.cc', 'auth_cases.cc', 'bad_input_cases.cc', 'condition_cases.cc',
        'create_cases.cc', 'cursor_cases.cc', 'delete_cases.cc', 'history_cases.cc',
        'identity_worlds.cc', 'kill_cases.cc', 'list_cases.cc', 'parameter_cases.cc',
        'past_cases.cc', 'patch_cases.cc', 'records_cases.cc', 'reference_cases.cc',
        'search_cases.cc', 'spec_cases.cc', 'status_cases.cc', 'tenant_cases.cc',
        'three_level_cases.cc', 'world.cc'),
  override_options: unoptimised,
  include_directories: root_inc,
  dependencies: [support_dep, openapi_support_dep, token_support_dep, http_dep, engine_dep])
cases_dep = declare_dependency(link_whole: cases_lib,
  dependencies: [support_dep, openapi_support_dep, token_support_dep, http_dep, engine_dep])

api_cases_test = executable('api_cases_test', files('memory_test.cc'),
  override_options: unoptimised,
  include_directories: root_inc, dependencies: [cases_dep, main_dep, memory_dep, server_dep])
test('api_cases', api_cases_test, protocol: 'gtest', suite: 'unit', timeout: 60)
