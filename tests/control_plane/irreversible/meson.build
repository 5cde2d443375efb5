cases += files('damaged_rows_test.cc', 'restore_test.cc', 'wrong_clock_test.cc')
needs += [kill_client_dep,
          declare_dependency(compile_args: '-DSTEPPED_CLOCK="' + stepped_clock.full_path() + '"')]
