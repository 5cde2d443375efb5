cases += files('configuration_test.cc', 'device_commands_test.cc', 'devices_enroll_test.cc',
               'init_test.cc', 'new_files_test.cc')
