# Its dependencies make `./dev test all` compile every benchmark.
bench_test = executable('bench_test',
  files('callgrind_test.cc', 'delay_proxy_test.cc', 'fleet_test.cc', 'load_test.cc',
        'isolation_test.cc', 'library_test.cc', 'on_disk_test.cc', 'table_test.cc',
        'targets_test.cc', '../../bench/counters/callgrind.cc', '../../bench/targets/table.cc'),
  cpp_args: ['-DHALO_TARGETS_BENCH="' + targets_bench.full_path() + '"',
             '-DHALO_ISOLATION_BENCH="' + isolation_bench.full_path() + '"',
             '-DHALO_FLEET_BENCH="' + fleet_bench.full_path() + '"',
             '-DHALO_ON_DISK_BENCH="' + meson.project_build_root() / 'bench/on_disk_bench"',
             '-DHALO_LIBRARY_BENCH="' + library_bench.full_path() + '"', library_bench_args],
  override_options: unoptimised, dependencies: [support_dep, load_dep])
test('bench', bench_test, protocol: 'gtest', suite: 'e2e', is_parallel: false, timeout: 300,
  env: {'HALO_TEST_LONG': '*', 'HALO_TEST_LONG_CODE': 'bench/:tests/bench/'},
  depends: [benchmarks, halo_server, halo])
