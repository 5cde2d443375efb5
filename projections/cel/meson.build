# Expressions of CEL, for custom conditions and the validation rules of schemas.
cel_lib = static_library('cel',
  files('arithmetic.cc', 'conversions.cc', 'evaluator.cc', 'format.cc', 'functions.cc',
        'grammar.cc', 'json.cc', 'lexer.cc', 'library.cc', 'lists.cc', 'named_formats.cc',
        'names.cc', 'networks.cc', 'operators.cc', 'parser.cc', 'patterns.cc', 'quantities.cc',
        'semver.cc', 'strings.cc', 'times.cc', 'urls.cc', 'value.cc', 'value_set.cc',
        'wrong_kind.cc'),
  include_directories: root_inc, dependencies: [pch_dep, json_dep, re2_dep])
cel_dep = declare_dependency(link_with: cel_lib, include_directories: root_inc,
  dependencies: [base_dep])
