cases += files('devices_test.cc', 'enroll_test.cc', 'limiter_test.cc', 'projections_test.cc',
               'reports_test.cc', 'expiry_test.cc', 'dlp_test.cc',
               'census_test.cc')
needs += [console_dep]
