schemas_test = executable('schemas_test',
  files('codec_test.cc', 'evolution_test.cc', 'json_test.cc', 'streams_test.cc',
        'text_mask_test.cc'),
  override_options: unoptimised,
  cpp_args: ['-DHALO_FLATC="' + flatc.full_path() + '"',
             '-DHALO_SCHEMAS="' + meson.project_source_root() / 'schemas' + '"'],
  dependencies: [support_dep, schemas_dep])
test('schemas', schemas_test, protocol: 'gtest', suite: 'unit')
