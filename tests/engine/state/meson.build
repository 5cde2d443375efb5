engine_cases += files('follower_test.cc', 'rebuild_test.cc', 'view_publisher_test.cc')
