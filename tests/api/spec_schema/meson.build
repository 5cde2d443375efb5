cases += files('compiler_test.cc', 'openapi_document_test.cc', 'pattern_test.cc',
               'spec_schemas_test.cc', 'suite_test.cc', 'uri_test.cc', 'validator_test.cc',
               'values_test.cc', 'yaml_test.cc')
cases += files('spec_secrets_test.cc', 'yaml_reader_test.cc')
cases += files('crds_test.cc', 'field_changes_test.cc', 'rules_test.cc', 'unchanged_test.cc',
               'unlisted_fields_test.cc')
needs += [support_dep, spec_schema_dep]
