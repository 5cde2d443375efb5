cases += files('doctor_test.cc')
needs += [cli_dep]
