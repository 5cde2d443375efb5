cel_cases = files('evaluator_test.cc', 'functions_test.cc', 'json_test.cc', 'lexer_test.cc',
                  'parser_test.cc', 'value_test.cc', 'budget_test.cc', 'conformance_test.cc',
                  'library_test.cc')
