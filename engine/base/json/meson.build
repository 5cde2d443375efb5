# The part that needs Boost.JSON. Strings and decimals are in the base library, which logs use.
json_lib = static_library('json',
  files('canonical.cc', 'exact_number.cc', 'parser.cc', 'third_party.cc', 'writer.cc'),
  include_directories: root_inc, dependencies: [base_dep, boost_dep])
json_dep = declare_dependency(link_with: json_lib, dependencies: [base_dep, boost_dep])
