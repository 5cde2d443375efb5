# `./dev simulate` and its tests (docs/internals/simulation.md).
forking_store_lib = static_library('forking_store', files('connection.cc', 'database.cc'),
  override_options: unoptimised, dependencies: [pch_dep, memory_dep])

forking_store_test = executable('forking_store_test',
  files('database_test.cc', 'history_tree_test.cc', 'settling_failover_test.cc'),
  link_with: forking_store_lib, override_options: unoptimised,
  dependencies: [conformance_dep, control_dep, memory_dep, resource_routes_dep])
test('forking_store', forking_store_test, protocol: 'gtest', suite: 'unit', timeout: 120)

# Sanitizers cannot follow the scheduler's fibers.
if get_option('b_sanitize') != 'none'
  subdir_done()
endif

# wrappers.cc defines what takes the place of each.
replaced_symbols = []
foreach symbol : [
  '_ZN6engine7libhalo6ThreadC1ENSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE'
    + 'St8functionIFvvEE',
  '_ZN6engine7libhalo6Thread4JoinEv', '_ZN6engine7libhalo7GiveWayEv',
  'pthread_mutex_lock', 'pthread_mutex_trylock', 'pthread_mutex_unlock',
  '_ZN6engine7libhalo7CondVar4WaitERNS0_5MutexE',
  '_ZN6engine7libhalo7CondVar9WaitUntilERNS0_5MutexENS0_8DeadlineE',
  '_ZNSt18condition_variable10notify_oneEv', '_ZNSt18condition_variable10notify_allEv',
  '_ZN6engine7libhalo11SystemClockEv', 'RAND_bytes', 'fsync',
  '_ZN3api14InstallOpenApiERNS_4HostERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE',
  '_ZN3api14InstallConsoleERNS_4HostERKNS_5FleetEPNS_6policy6SourceE']
  replaced_symbols += '-Wl,--wrap=' + symbol
endforeach

# The scheduler runs at every lock, so it is optimized in every build.
scheduler_lib = static_library('scheduler', files('scheduler.cc', 'wrappers.cc'),
  override_options: ['optimization=2'], dependencies: [base_dep])
simulate = executable('simulate',
  files('checker.cc', 'client.cc', 'facts.cc', 'main.cc', 'replica.cc', 'script.cc', 'server.cc',
        'client_disks.cc', 'disks.cc', 'report_times.cc', 'story.cc', 'world.cc',
        'client_volumes.cc', 'volumes.cc'),
  cpp_args: ['-DSIMULATION_POLICY="' + meson.current_source_dir() / 'policy"',
             '-DSIMULATION_GUARDS="' + meson.project_source_root() / 'tests/mutation/guards.tsv"'],
  link_args: replaced_symbols, link_whole: scheduler_lib,
  link_with: [forking_store_lib, support_lib], override_options: unoptimised,
  dependencies: [pch_dep, allocator_dep, memory_dep, server_dep])

simulation_test = executable('simulation_test', files('simulate_test.cc'),
  cpp_args: '-DSIMULATE_PROGRAM="' + simulate.full_path() + '"',
  override_options: unoptimised, dependencies: [support_dep])
test('simulation', simulation_test, protocol: 'gtest', suite: 'nemesis', timeout: 900,
  depends: simulate)
