# Forward only, one file a change, NNNN_what.sql; embedded into the binaries (engine/postgres).
released_migrations = files('0001_init.sql', '0002_coordination.sql', '0003_budgets.sql',
                            '0004_shadow.sql', '0005_routines.sql', '0006_upgrades.sql',
                            '0007_short_turns.sql', '0008_barriers.sql', '0009_readers.sql',
                            '0010_releases.sql')
# They are installed in this order, and halo_readable needs halo_mark.
current_routines = files(
  'routines/halo_append.sql', 'routines/halo_await_mark.sql', 'routines/halo_catch_up.sql',
  'routines/halo_insert.sql', 'routines/halo_is_page.sql', 'routines/halo_last_placed.sql',
  'routines/halo_lock.sql', 'routines/halo_mark.sql', 'routines/halo_mark_last.sql',
  'routines/halo_place.sql', 'routines/halo_readable.sql', 'routines/halo_reader_key_mark.sql',
  'routines/halo_reader_migrations.sql', 'routines/halo_reader_rows.sql',
  'routines/halo_reader_streams.sql', 'routines/halo_refuse_older.sql', 'routines/halo_tails.sql')
embedded_migrations = custom_target('embedded_migrations',
  output: 'embedded_migrations.h',
  input: released_migrations + current_routines,
  command: [python, embed, '@OUTPUT@', 'engine::migrations::inline libhalo', '@INPUT@'])
