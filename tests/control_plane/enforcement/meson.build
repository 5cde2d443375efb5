cases += files('both_test.cc', 'flags_test.cc', 'outage_test.cc', 'proxy_check_test.cc',
               'proxy_groups_test.cc', 'revoked_devices_test.cc')
