cases += files('fallen_clock_test.cc', 'lost_test.cc')
