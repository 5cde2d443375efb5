json_lib = static_library('json',
  files('canonical.cc', 'exact_number.cc', 'parser.cc', 'text.cc', 'writer.cc'),
  include_directories: root_inc, dependencies: [pch_dep, base_dep, third_party_dep])
json_dep = declare_dependency(link_with: json_lib, dependencies: [base_dep, third_party_dep])
