cases += files('commands_test.cc', 'exposure_test.cc', 'grants_test.cc', 'load_test.cc',
  'process_memory_test.cc')
