# Each release is a patch of the one before it, and the first is a patch of the orders example.
release_files = ['main.cc', 'orders.fbs', 'routes.h', 'shop.h']
derive_release = [files('derive.sh'), '@OUTDIR@', '@INPUT@']
example_sources = []
foreach name : release_files
  example_sources += files('../../../engine/examples/orders' / name)
endforeach
subdir('release-1')
subdir('release-2')

test('deployment', python, args: [files('../../run_unittest.py'), meson.current_source_dir()],
  env: {'HALO_TEST_PROGRAMS':
        ':'.join([halo.full_path(), orders_1.full_path(), orders_2.full_path()])},
  depends: [halo, orders_1, orders_2], protocol: 'gtest', suite: ['e2e', 'library'],
  is_parallel: false, timeout: 600)
