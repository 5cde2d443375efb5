-- Makes the database refuse releases up to 0.6.0, and removes what only they needed. From this
-- migration on, the routines come from the folder `routines`. It changes no record.
--
-- It may run again over its own objects, which `pg_restore --clean` of an older dump leaves behind.
--
-- Needs: a binary of schema 8 or newer.
-- Locks: keeps heartbeats and then appends out for a moment. It reads no table.
-- min-binary-schema: 8

-- It must not stay without the servers' rights on it, which the doctor of 0.7.0 would miss. Only a
-- user's view can keep it.
do $$
begin
  drop table if exists halo_heartbeat;
exception when dependent_objects_still_exist then
  null;
end
$$;

alter table halo_beats alter feature_level set default 3;
comment on column halo_beats.feature_level is 'Unused. Release 0.7.0 still writes it.';

-- With the journal's lock, no append is under way that has passed halo_refuse_older. It comes last,
-- so that no writer waits while this migration waits for a table.
select pg_advisory_xact_lock('halo_journal'::regclass::oid::integer, 0);
