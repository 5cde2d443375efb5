# Expressions of CEL, for conditions that kinds derive from adapter reports.
cel_lib = static_library('cel',
  files('arithmetic.cc', 'conversions.cc', 'evaluator.cc', 'functions.cc', 'grammar.cc', 'json.cc',
        'lexer.cc', 'names.cc', 'parser.cc', 'value.cc', 'wrong_kind.cc'),
  include_directories: root_inc, dependencies: [pch_dep, json_dep, re2_dep])
cel_dep = declare_dependency(link_with: cel_lib, include_directories: root_inc,
  dependencies: [base_dep])
