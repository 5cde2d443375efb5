# What lists can be searched for. Compiled into the library of projections.
search_files = files('bind.cc', 'evaluate.cc', 'json_scan.cc', 'lexer.cc', 'like.cc',
                     'matcher.cc', 'parser.cc', 'spec_outline.cc', 'spec_paths.cc',
                     'token_cursor.cc', 'tree.cc')
