# Forward only, one file a change, NNNN_what.sql; embedded into the binaries (engine/postgres).
released_migrations = files('0001_init.sql', '0002_coordination.sql', '0003_budgets.sql',
                            '0004_shadow.sql', '0005_routines.sql', '0006_upgrades.sql',
                            '0007_short_turns.sql', '0008_barriers.sql')
embedded_migrations = custom_target('embedded_migrations',
  output: 'embedded_migrations.h',
  input: released_migrations,
  command: [python, embed, '@OUTPUT@', 'engine::migrations::inline libhalo', '@INPUT@'])
