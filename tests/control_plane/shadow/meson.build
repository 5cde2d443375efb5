cases += files('budget_test.cc', 'charges_test.cc', 'fixture.cc', 'jobs_test.cc', 'pairs_test.cc',
               'providers_test.cc', 'recovery_test.cc',
               'wrong_clock_test.cc')
needs += [shadow_dep, engine_postgres_dep,
          declare_dependency(compile_args: '-DHALO_SHADOW="' + halo_shadow.full_path() + '"')]
