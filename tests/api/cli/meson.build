cases += files('cli_test.cc', 'follow_test.cc', 'mask_test.cc', 'stream_sizes_test.cc',
               'terminal_test.cc', 'trim_test.cc')
needs += [engine_support_dep, cli_dep, memory_dep]
