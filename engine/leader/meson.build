# Elections, and the terms of their winners.
engine_sources += files('candidate.cc', 'clock_skew.cc', 'elector.cc', 'lease_calls.cc', 'term.cc')
