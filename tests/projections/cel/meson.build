cel_cases = files('evaluator_test.cc', 'functions_test.cc', 'json_test.cc', 'lexer_test.cc',
                  'parser_test.cc', 'value_test.cc')
