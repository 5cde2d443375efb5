cases += files('completion_test.cc', 'policy_source_test.cc', 'usage_test.cc',
               'yaml_output_test.cc')
