# JSON schemas for specs: compiled once, run in linear time.
spec_schema_lib = static_library('spec_schema',
  files('compiler.cc', 'formats.cc', 'keywords.cc', 'openapi_document.cc', 'pattern.cc',
        'read_only.cc', 'scalar_check.cc', 'schema_index.cc', 'spec_schemas.cc', 'uri.cc',
        'validator.cc', 'values.cc', 'yaml.cc'),
  files('field_changes.cc', 'kind_definition.cc', 'null_keywords.cc', 'passwords.cc',
        'spec_schema.cc', 'spec_secrets.cc'),
  files('bundle.cc', 'defaults.cc', 'ignored_keywords.cc', 'kubernetes_formats.cc', 'rule.cc',
        'rule_check.cc', 'rule_values.cc', 'shape.cc', 'unchanged.cc', 'unlisted_fields.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, link_with: identity_lib,
  dependencies: [pch_dep, common_dep, projections_dep, re2_dep])
spec_schema_dep = declare_dependency(link_with: spec_schema_lib,
  include_directories: root_inc, dependencies: [common_dep, projections_dep])
