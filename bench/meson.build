# Only the release build is timed. The everyday build just checks that the benchmarks compile.
benchmark_dep = dependency('benchmark', include_type: 'system')

bench_support_lib = static_library('bench_support',
  files('floors/postgres.cc', 'support/fleet.cc', 'support/kills.cc', 'support/loop.cc',
        'support/report.cc', 'support/stores.cc', 'support/wrk.cc'),
  include_directories: root_inc,
  dependencies: [benchmark_dep, pq_dep, projections_dep, engine_sqlite_dep, engine_postgres_dep,
                 postgres_support_dep],
  override_options: quick_to_compile)
bench_dep = declare_dependency(link_with: bench_support_lib,
  dependencies: [benchmark_dep, projections_dep, engine_sqlite_dep, engine_postgres_dep,
                 postgres_support_dep])

benchmarks = []
foreach name : ['memory', 'stranger']
  benchmarks += executable(name + '_bench', files(name + '.cc'), dependencies: [bench_dep],
    override_options: quick_to_compile)
endforeach

benchmarks += executable('teams_bench', files('support/fleet.cc', 'teams.cc'),
  dependencies: [allocator_dep, projections_dep], override_options: quick_to_compile)

benchmarks += executable('mirror_bench', files('mirror.cc'),
  dependencies: [bench_dep, server_support_dep], override_options: quick_to_compile)

replicas_lib = static_library('bench_replicas',
  files('catch_up/cases.cc', 'catch_up/history.cc', 'support/delay_proxy.cc',
        'support/replicas.cc', 'support/route.cc', 'support/stalls.cc', '../tests/e2e/watcher.cc'),
  dependencies: [bench_dep, server_support_dep, curl_dep],
  override_options: quick_to_compile)
replicas_dep = declare_dependency(link_with: replicas_lib,
  dependencies: [bench_dep, server_support_dep])

benchmarks += executable('catch_up_bench',
  files('catch_up/main.cc', 'catch_up/output.cc'),
  dependencies: [allocator_dep, replicas_dep],
  override_options: quick_to_compile)

# HyperFleet's own tables, behind an HTTP server.
peers_lib = static_library('bench_peers',
  files('peers/connection.cc', 'peers/front.cc', 'peers/relational.cc',
        'peers/relational_tables.cc', 'peers/relational_writes.cc'),
  include_directories: root_inc, dependencies: [bench_dep, dispatch_dep, pq_dep],
  override_options: quick_to_compile)

load_deps = [replicas_dep, json_dep, dispatch_dep, ssl_dep, token_support_dep]
load_lib = static_library('bench_load',
  files('fleet/common.cc', 'load/bodies.cc', 'load/halo_fleet.cc', 'load/halo_site.cc',
        'load/http_load.cc'),
  dependencies: load_deps, override_options: quick_to_compile)
load_dep = declare_dependency(link_with: load_lib, dependencies: load_deps)

targets_bench = executable('targets_bench',
  files('floors/etcd.cc', 'floors/kubernetes.cc', 'floors/nginx.cc', 'targets/catch_up.cc',
        'targets/fleet.cc', 'targets/http.cc', 'targets/main.cc', 'targets/table.cc',
        'targets/writers.cc', 'targets/zones.cc', '../tests/e2e/fleet.cc'),
  link_with: peers_lib, dependencies: [allocator_dep, load_dep],
  override_options: quick_to_compile)
benchmarks += targets_bench

benchmarks += executable('counters_bench', files('counters/callgrind.cc', 'counters/main.cc'),
  dependencies: [load_dep], override_options: quick_to_compile)

benchmarks += executable('overload_bench', files('overload.cc'), dependencies: [load_dep],
  override_options: quick_to_compile)

benchmarks += executable('stalls_bench', files('stalls.cc', 'targets/table.cc'),
  dependencies: [load_dep], override_options: quick_to_compile)

isolation_bench = executable('isolation_bench',
  files('isolation/crowd.cc', 'isolation/floods.cc', 'isolation/main.cc', 'isolation/memory.cc',
        'isolation/probes.cc', 'support/plot.cc'),
  dependencies: [load_dep], override_options: quick_to_compile)
benchmarks += isolation_bench

benchmarks += executable('directory_bench', files('directory.cc'),
  dependencies: [bench_dep, identity_dep, server_support_dep],
  override_options: quick_to_compile)

benchmarks += executable('devices_bench', files('devices/main.cc', 'devices/site.cc'),
  cpp_args: '-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"',
  dependencies: [bench_dep, server_dep, server_support_dep],
  override_options: quick_to_compile)

benchmarks += executable('console_bench',
  files('console/fill.cc', 'console/main.cc', 'console/pages.cc', 'devices/site.cc'),
  cpp_args: plane_args, dependencies: [bench_dep, kill_client_dep],
  override_options: quick_to_compile)

benchmarks += executable('retention_bench',
  files('retention/main.cc', 'retention/year.cc', 'support/plot.cc'),
  dependencies: [engine_sqlite_dep, server_dep, server_support_dep],
  override_options: quick_to_compile)

fleet_bench = executable('fleet_bench',
  files('devices/site.cc', 'fleet/common.cc', 'fleet/days.cc', 'fleet/main.cc', 'fleet/parts.cc',
        'fleet/store.cc', 'fleet/workload.cc', 'support/plot.cc'),
  cpp_args: '-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"',
  dependencies: [allocator_dep, replicas_dep, server_dep, token_support_dep],
  override_options: quick_to_compile)
benchmarks += fleet_bench

benchmarks += executable('enforcement_bench', files('enforcement.cc'), cpp_args: plane_args,
  dependencies: [bench_dep, kill_client_dep], override_options: quick_to_compile)

# Like an embedder's program, these have neither the server nor the server's allocator.
halo_worker = executable('halo_worker', files('library/processes/halo_worker.cc'), orders_records,
  cpp_args: '-isystem' + meson.project_source_root() / 'engine/examples/orders',
  dependencies: [flatbuffers_dep, boost_dep, store_dep], override_options: quick_to_compile)
message_db_worker = executable('message_db_worker',
  files('library/processes/message_db_worker.cc', 'peers/connection.cc'),
  dependencies: [base_dep, pq_dep], override_options: quick_to_compile)
library_bench_args = ['-DHALO_PEERS="' + meson.current_build_dir() / 'library' + '"',
                      '-DHALO_WORKER="' + halo_worker.full_path() + '"',
                      '-DHALO_MESSAGE_DB_WORKER="' + message_db_worker.full_path() + '"']
library_bench = executable('library_bench',
  files('floors/postgres.cc', 'library/compare.cc', 'library/ledgers.cc', 'library/main.cc',
        'library/processes/cases.cc', 'library/processes/runner.cc',
        'library/processes/service.cc', 'peers/connection.cc', 'support/delay_proxy.cc',
        'support/loop.cc', 'support/route.cc', 'support/stalls.cc', 'targets/table.cc'),
  cpp_args: library_bench_args, dependencies: [benchmark_dep, postgres_support_dep, store_dep],
  override_options: quick_to_compile)
benchmarks += [halo_worker, message_db_worker, library_bench]

benchmarks += executable('read_models_bench', files('read_models.cc'), dependencies: [store_dep],
  override_options: quick_to_compile)

benchmarks += executable('calls_bench', files('calls.cc'), dependencies: [store_dep],
  override_options: quick_to_compile)

benchmarks += executable('import_bench', files('import.cc', 'targets/table.cc'),
  dependencies: [postgres_support_dep, store_dep], override_options: quick_to_compile)

benchmarks += executable('outbox_bench', files('outbox.cc', 'targets/table.cc'),
  dependencies: [postgres_support_dep, store_dep], override_options: quick_to_compile)

on_disk_worker = executable('on_disk_worker', files('on_disk/worker.cc'),
  dependencies: on_disk_dep, override_options: quick_to_compile)
on_disk_shapes_worker = executable('on_disk_shapes_worker', files('on_disk/shapes_worker.cc'),
  dependencies: on_disk_dep, override_options: quick_to_compile)
on_disk_bench = executable('on_disk_bench',
  files('on_disk/main.cc', 'peers/connection.cc', 'targets/table.cc'),
  cpp_args: '-DHALO_BENCH_FOLDER="@0@"'.format(meson.current_build_dir()),
  dependencies: [postgres_support_dep, on_disk_dep], override_options: quick_to_compile)
if rocksdb_dep.found()
  benchmarks += [on_disk_worker, on_disk_shapes_worker, on_disk_bench]
endif
