cases += files('text_file_test.cc', 'workers_test.cc')
