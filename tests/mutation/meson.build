# Runs the other programs, so it comes last. Needs guards that can be taken out; a
# sanitizer has nothing to say about guards, and would make hours of it.
if get_option('mutants') and get_option('b_sanitize') == 'none'
  test('mutants', python, protocol: 'gtest', suite: 'mutation', is_parallel: false, timeout: 900,
    priority: -1, env: {'HALO_TEST_SHARDS': '8'},
    args: [files('run_mutants.py'), meson.project_build_root(), meson.project_source_root()])
endif
