api_main_test = executable('api_main_test',
  files('database_metrics_test.cc', 'database_url_test.cc', 'flag_test.cc',
        'identity_config_test.cc', 'settings_lookup_test.cc', 'settings_test.cc',
        'shutdown_limit_test.cc', 'signals_test.cc', 'tracing_config_test.cc'),
  override_options: unoptimised,
  include_directories: root_inc, dependencies: [support_dep, main_dep])
test('api_main', api_main_test, protocol: 'gtest', suite: 'unit', timeout: 60)
