rapidcheck_dep = meson.get_compiler('cpp').find_library('rapidcheck')
json_test = executable('json_test',
  files('canonical_test.cc', 'decimal_test.cc', 'parser_test.cc'),
  override_options: unoptimised,
  cpp_args: '-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"',
  dependencies: [support_dep, json_dep, rapidcheck_dep])
test('json', json_test, protocol: 'gtest', suite: 'unit')
