cases += files('core/terminal_test.cc', 'store/cli_test.cc', 'store/follow_test.cc',
               'store/mask_test.cc', 'store/stream_sizes_test.cc', 'store/trim_test.cc')
needs += [engine_support_dep, cli_dep, memory_dep]
