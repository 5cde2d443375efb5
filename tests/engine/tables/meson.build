store_cases += files('facts_test.cc', 'rows_builder_test.cc', 'stopped_keys_test.cc')
read_models_cases += files('function_forms_test.cc', 'read_models_faults_test.cc',
  'read_models_property_test.cc', 'read_models_test.cc', 'unique_indexes_test.cc')
subdir('disk')
