cases += files('restore_test.cc', 'wrong_clock_test.cc')
needs += declare_dependency(compile_args: '-DSTEPPED_CLOCK="' + stepped_clock.full_path() + '"')
