# The migrations of the next release, in a folder of the name that the engine includes.
next_migrations = custom_target('next_migrations',
  output: 'embedded_migrations.h',
  input: released_migrations + files('0011_next.sql') + current_routines,
  command: [python, embed, '@OUTPUT@', 'engine::migrations::inline libhalo', '@INPUT@'])
