# The commands and examples of the pages for newcomers, and the pages that the programs generate.
manual_env = {'HALO_TEST_PROGRAMS': ':'.join([halo_server.full_path(), halo.full_path()])}
test('manual', python, args: [files('../run_unittest.py'), meson.current_source_dir()],
  env: manual_env + {'PACKAGES': meson.project_build_root() / 'tests/outside'},
  depends: [halo_server, halo, halo_shadow, outside_files], protocol: 'gtest', suite: 'e2e',
  is_parallel: false, timeout: 180)
test('start', python, args: [files('../run_unittest.py'), meson.current_source_dir() / 'start'],
  env: manual_env, depends: [halo_server, halo], protocol: 'gtest', suite: ['e2e', 'quick'],
  is_parallel: false, timeout: 180)
# The tools on the stores of programs that use the library.
shop = executable('shop', files('library_tools/shop.cc'), override_options: unoptimised,
  dependencies: store_dep)
office = executable('office', files('library_tools/office.cc'), override_options: unoptimised,
  dependencies: store_dep)
test('library_tools', python,
  args: [files('../run_unittest.py'), meson.current_source_dir() / 'library_tools'],
  env: {'HALO_TEST_PROGRAMS': ':'.join([halo_server.full_path(), halo.full_path(),
                                        ledger_example.full_path(), shop.full_path(),
                                        office.full_path()])},
  depends: [halo_server, halo, ledger_example, shop, office], protocol: 'gtest',
  suite: ['e2e', 'library'], is_parallel: false, timeout: 600)
