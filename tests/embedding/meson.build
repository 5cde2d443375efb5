ledger_replica = executable('ledger_replica', files('ledger_replica.cc'),
  override_options: unoptimised, dependencies: [store_dep])
ledger_replicas_test = executable('ledger_replicas_test', files('replicas_test.cc'),
  override_options: unoptimised, dependencies: [postgres_support_dep],
  cpp_args: '-DHALO_LEDGER_REPLICA="' + ledger_replica.full_path() + '"')
test('ledger_replicas', ledger_replicas_test, protocol: 'gtest', suite: ['e2e', 'library'],
  is_parallel: false, timeout: 300, depends: ledger_replica)

random_shop = executable('random_shop', files('random_shop.cc'),
  override_options: unoptimised, dependencies: [store_dep])
other_random_shop = executable('other_random_shop', files('random_shop.cc'),
  override_options: unoptimised, dependencies: [store_dep], cpp_args: '-DHALO_SHOP_RELEASE="2"')
serial_order_test = executable('serial_order_test', files('serial_order_test.cc'),
  override_options: unoptimised, dependencies: [postgres_support_dep, store_dep],
  cpp_args: ['-DHALO_RANDOM_SHOP="' + random_shop.full_path() + '"',
             '-DHALO_OTHER_RANDOM_SHOP="' + other_random_shop.full_path() + '"'])
test('serial_order', serial_order_test, protocol: 'gtest', suite: ['e2e', 'library'],
  is_parallel: false, timeout: 300, depends: [random_shop, other_random_shop])

# The example's own meson.build is a user's project, so its target in this tree is here.
orders_records = custom_target('orders_generated.h', output: 'orders_generated.h',
  input: '../../engine/examples/orders/orders.fbs',
  command: [flatc, '--cpp', '--gen-object-api', '--reflect-names', '-o', '@OUTDIR@', '@INPUT@'])
generated_headers += orders_records
orders_example = executable('orders', files('../../engine/examples/orders/main.cc'), orders_records,
  # Lint finds the example's headers by these flags.
  cpp_args: ['-isystem' + meson.current_build_dir(),
             '-isystem' + meson.project_source_root() / 'engine/examples/orders'],
  override_options: unoptimised, dependencies: [flatbuffers_dep, store_dep, third_party_dep])
orders_test = executable('orders_test', files('asio_test.cc', 'beast_test.cc', 'orders_test.cc'),
  orders_records,
  override_options: unoptimised, cpp_args: '-DHALO_ORDERS="' + orders_example.full_path() + '"',
  dependencies: [engine_support_dep, flatbuffers_dep, json_dep, postgres_support_dep, store_dep,
                 third_party_dep])
test('orders', orders_test, protocol: 'gtest', suite: ['e2e', 'library'], is_parallel: false,
  timeout: 300, depends: orders_example)

shop_test = executable('shop_test', files('../../engine/examples/orders/shop_test.cc'),
  orders_records,
  cpp_args: ['-isystem' + meson.current_build_dir(),
             '-isystem' + meson.project_source_root() / 'engine/examples/orders'],
  override_options: unoptimised,
  dependencies: [engine_support_dep, flatbuffers_dep, store_dep, third_party_dep])
test('shop', shop_test, protocol: 'gtest', suite: ['e2e', 'library'])

subdir('deployment')

# A library that was built with a sanitizer does not link with the documented command.
if get_option('b_sanitize') != 'none'
  subdir_done()
endif

# `subproject` compiles the whole engine again, so it belongs to the slow suite.
foreach name, part : {
  'embedding': {'suite': 'e2e', 'depends': [halo_engine_lib, disk_libs, halo, halo_server],
                'sources': files('cmake_test.cc', 'embedding_test.cc', 'on_disk_test.cc',
                                 'private_symbols_test.cc', 'released_programs_test.cc')},
  'subproject': {'suite': 'deploy', 'depends': [halo_engine_lib, disk_libs],
                 'sources': files('subproject_test.cc')},
}
  program = executable(name + '_test', part['sources'],
    override_options: unoptimised,
    cpp_args: ['-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"',
               '-DHALO_BUILD_ROOT="' + meson.project_build_root() + '"'],
    dependencies: [postgres_support_dep])
  test(name, program, protocol: 'gtest', suite: part['suite'], is_parallel: false, timeout: 300,
    depends: part['depends'])
endforeach

bookings = executable('bookings', files('pages/bookings.cc'), override_options: unoptimised,
  dependencies: store_dep)
test('library_pages', python,
  args: [files('../run_unittest.py'), meson.current_source_dir() / 'pages'],
  env: {'HALO_TEST_PROGRAMS': ':'.join([halo.full_path(), bookings.full_path(),
                                        ledger_example.full_path()]),
        'BUILD': meson.project_build_root()},
  depends: [halo, bookings, ledger_example, halo_engine_lib, disk_libs], protocol: 'gtest',
  suite: ['e2e', 'library'], is_parallel: false, timeout: 600)
