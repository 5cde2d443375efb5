api_control_test = executable('api_control_test',
  files('audit_page_test.cc', 'expected_head_test.cc'),
  override_options: unoptimised,
  include_directories: root_inc, dependencies: [engine_support_dep, control_dep, memory_dep])
test('api_control', api_control_test, protocol: 'gtest', suite: 'unit', timeout: 60)
