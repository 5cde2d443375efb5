-- Lets a heartbeat say which release of a program runs, and what that declares. It changes no
-- record. The min_binary_schema of its row rises to 10 once a program has retired a release.
--
-- It may run again over its own objects, which `pg_restore --clean` of an older dump leaves behind.
--
-- Needs: a binary of schema 8 or newer; of schema 10 once a release has been retired.
-- Locks: keeps heartbeats out for a moment. It reads no table.
-- min-binary-schema: 8

alter table halo_beats add column if not exists declarations text[] not null default '{}';
comment on column halo_beats.declarations is
  'A program on the library names its release, its build, and its unique indexes and jobs.';
