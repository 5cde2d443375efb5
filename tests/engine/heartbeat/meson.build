engine_cases += files('heartbeat_test.cc', 'proof_test.cc', 'proven_test.cc', 'roster_test.cc')
