# A library that was built with a sanitizer does not link with the documented command.
if get_option('b_sanitize') != 'none'
  subdir_done()
endif

# `subproject` compiles the whole engine again, so it belongs to the slow suite.
foreach source, suite : {'embedding_test.cc': 'e2e', 'subproject_test.cc': 'deploy'}
  name = source.split('_')[0]
  program = executable(name + '_test', files(source),
    override_options: unoptimised,
    cpp_args: ['-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"',
               '-DHALO_BUILD_ROOT="' + meson.project_build_root() + '"'],
    dependencies: [postgres_support_dep])
  test(name, program, protocol: 'gtest', suite: suite, is_parallel: false, timeout: 300,
    depends: halo_engine_lib)
endforeach
