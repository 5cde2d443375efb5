-- Makes the database refuse releases up to 0.4.0, and adds the barrier by which a program on the
-- library keeps 0.5.0 and 0.6.0 out. It also marks a restored dump of those releases. It changes
-- no record.
--
-- It may run again over its own objects, which `pg_restore --clean` of an older dump leaves behind.
--
-- Needs: a binary of schema 7 or newer; of schema 8 once a program has raised the barrier.
-- Locks: keeps writers out of the journal and six small tables for a moment. It reads none of them.
-- min-binary-schema: 7

-- The runner has the journal's lock. With this one, no append or heartbeat is under way that has
-- passed the triggers of migration 6.
lock table halo_heartbeat in share mode;
update halo_schema_migrations set min_binary_schema = 6 where version = 6;

-- A release reads min_binary_schema when it connects, and the triggers stop one that is connected
-- already. They know it by the setting halo.feature_level. Releases up to 0.4.0 set none, 0.5.0 and
-- 0.6.0 set 3, and the function does not run for later ones.
create or replace function halo_refuse_older() returns trigger language plpgsql as $$
declare
  is_refused boolean;
begin
  if current_setting('halo.feature_level', true) = '3' then
    execute format('select min_binary_schema >= 8 from %I.halo_schema_migrations where version = 8',
      tg_table_schema) into is_refused;
  else
    -- Every release appends under the journal's lock. A restore or a subscription does not.
    is_refused := tg_op = 'UPDATE' or tg_op = 'INSERT' and exists (
      select from pg_locks l
      where l.pid = pg_backend_pid() and l.locktype = 'advisory' and l.classid = tg_relid);
  end if;
  if is_refused then
    -- After this code an older release knows that it wrote nothing, and closes the connection.
    raise read_only_sql_transaction using message =
      'a newer release uses the store, and this one is too old to write to it';
  end if;
  return null;
end
$$;
comment on function halo_refuse_older is 'Fails the writes of releases that are too old.';

create or replace trigger halo_refuse_older before insert or delete on halo_journal
  for each statement when (coalesce(current_setting('halo.feature_level', true), '') in ('', '3'))
  execute function halo_refuse_older();
alter table halo_journal enable always trigger halo_refuse_older;

-- These are the other writes of a program. A stored response is inserted only with records.
do $$
declare
  relation text;
  events text;
begin
  for relation, events in values
    ('halo_beats', 'insert'), ('halo_streams', 'insert or update'), ('halo_idempotency', 'delete'),
    ('halo_leases', 'insert or update'), ('halo_kv', 'insert or update or delete')
  loop
    execute format($sql$create or replace trigger halo_refuse_older before %s on %I
      for each statement when (current_setting('halo.feature_level', true) = '3')
      execute function halo_refuse_older()$sql$, events, relation);
    execute format('alter table %I enable always trigger halo_refuse_older', relation);
  end loop;
end
$$;

-- A server holds a store whose recorded location is not its present one. Earlier releases recorded
-- no location, but they noted each database that they served. If this is none of those, the tables
-- come from a dump or a copy.
insert into halo_kv (key, value)
select 'recovery/location', 'a backup'
from halo_epoch note, pg_control_system() cluster
where note.server_start = '-infinity'
having not bool_or(
  note.system_identifier = cluster.system_identifier
  and note.timeline::oid = substring(pg_relation_filepath('halo_journal'), '([0-9]+)/[0-9]+$')::oid)
on conflict do nothing;

comment on table halo_heartbeat is 'Unused. Releases 0.5.0 and 0.6.0 still read it.';
comment on column halo_beats.feature_level is 'Always 3. Releases 0.5.0 and 0.6.0 still read it.';
