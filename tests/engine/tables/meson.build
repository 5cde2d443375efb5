store_cases += files('rows_builder_test.cc', 'stopped_keys_test.cc')
read_models_cases += files('read_models_faults_test.cc', 'read_models_property_test.cc',
  'read_models_test.cc', 'unique_indexes_test.cc')
