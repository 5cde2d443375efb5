# Elections, and the terms of their winners.
engine_sources += files('clock_skew.cc', 'elector.cc', 'term.cc')
