-- Lets a role read some of the streams. It also makes the database refuse releases up to 0.6.0, and
-- removes what only they needed. From this migration on, the routines come from the folder
-- `routines`. It also marks a restored dump of 0.5.0. It changes no record.
--
-- It may run again over its own objects, which `pg_restore --clean` of an older dump leaves behind.
--
-- Needs: a binary of schema 8 or newer.
-- Locks: keeps heartbeats and then appends out for a moment. It reads no large table.
-- min-binary-schema: 8

-- It has the role's name, because a restore fails on a regrole that its cluster lacks.
create table if not exists halo_readers (
  role_name text collate "C" not null,
  stream_id integer not null,
  constraint halo_readers_pkey primary key (role_name, stream_id)
);
comment on table halo_readers is 'Which roles may read which streams, through halo_reader_rows.';
comment on column halo_readers.role_name is 'The role. Its members may read the stream too.';
comment on column halo_readers.stream_id is 'The stream, a row of halo_streams.';

-- As long as this table exists, the doctor of 0.7.0 demands rights on it, which later releases do
-- not grant. If a user's view keeps it, the servers keep their rights too.
do $$
begin
  drop table if exists halo_heartbeat;
exception when dependent_objects_still_exist then
  null;
end
$$;

alter table halo_beats alter feature_level set default 3;
comment on column halo_beats.feature_level is 'Unused. Release 0.7.0 still writes it.';

-- Migration 8 marks the dumps of releases that noted their database. Older ones noted only their
-- cluster.
insert into halo_kv (key, value)
select 'recovery/location', 'a backup'
from pg_control_system() cluster,
  (select system_identifier from halo_epoch where server_start <> '-infinity'
   order by epoch desc limit 1) newest
where newest.system_identifier <> cluster.system_identifier
on conflict do nothing;

-- A program on the library has ignored such marks so far, and may have run beside one for months.
delete from halo_kv
where key = 'recovery/location' and exists (select from halo_streams where name = 'halo-audit');

-- With the journal's lock, no append is under way that has passed halo_refuse_older. It comes last,
-- so that no writer waits while this migration waits for a table.
select pg_advisory_xact_lock('halo_journal'::regclass::oid::integer, 0);
