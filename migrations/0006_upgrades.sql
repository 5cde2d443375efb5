-- Adds the version barrier and a table of heartbeats, makes the reading routines safe against a
-- rewrite of the journal, and keeps users' data out of the planner's statistics.
--
-- It may run again over its own objects, which `pg_restore --clean` of an older dump leaves behind.
--
-- Needs: a binary of schema 2 or newer; of schema 6 once the upgrade is finished.
-- Locks: exclusive ones on the journal and most other tables for a moment. It reads none of them.
-- min-binary-schema: 2

-- Finishing the upgrade raises this migration's min_binary_schema, which older releases read when
-- they connect. The triggers stop those that are connected already. Newer releases set
-- halo.feature_level, so the function does not run for them.
create or replace function halo_refuse_older() returns trigger language plpgsql as $$
declare
  is_finished boolean;
begin
  execute format('select min_binary_schema >= 6 from %I.halo_schema_migrations where version = 6',
    tg_table_schema) into is_finished;
  if is_finished then
    -- Every release appends under the journal's lock. A restore or a subscription does not.
    if tg_op = 'UPDATE' or exists (
      select from pg_locks l
      where l.pid = pg_backend_pid() and l.locktype = 'advisory' and l.classid = tg_relid)
    then
      -- After this code an older release knows that it wrote nothing, and closes the connection.
      raise read_only_sql_transaction using message =
        'the store''s upgrade is finished, and this release is too old to write to it';
    end if;
  end if;
  return null;
end
$$;
comment on function halo_refuse_older is
  'Fails the appends and heartbeats of older releases once the upgrade is finished.';

create or replace trigger halo_refuse_older before insert on halo_journal for each statement
  when (coalesce(current_setting('halo.feature_level', true), '') = '')
  execute function halo_refuse_older();
alter table halo_journal enable always trigger halo_refuse_older;
-- A heartbeat is an upsert, which fires this trigger even if it inserts.
create or replace trigger halo_refuse_older before update on halo_heartbeat for each statement
  when (coalesce(current_setting('halo.feature_level', true), '') = '')
  execute function halo_refuse_older();
alter table halo_heartbeat enable always trigger halo_refuse_older;

-- No row is updated and every statement names a range of time, so none meets the dead rows that
-- pile up while vacuum is blocked.
create table if not exists halo_beats (
  at timestamptz not null,
  replica text collate "C" not null,
  ordinal bigint not null,
  feature_level integer not null,
  version text not null,
  host text not null,
  leases text[] not null,
  streams integer[] not null,
  positions bigint[] not null,
  fold_versions integer[] not null,
  state_digests bigint[] not null,
  history_digests bigint[] not null,
  kinds_digest bigint,
  constraint halo_beats_pkey primary key (at, replica, ordinal),
  constraint halo_beats_replica_form check (replica ~ '^[A-Za-z0-9._-]+$'),
  constraint halo_beats_replica_length check (length(replica) <= 128),
  constraint halo_beats_feature_positive check (feature_level > 0)
)
-- Giving empty pages back would take an exclusive lock.
with (vacuum_truncate = false);
comment on table halo_beats is 'The heartbeats of the last minute: two a second from each replica.';
comment on column halo_beats.at is 'When it was written, on the database clock.';
comment on column halo_beats.replica is 'The replica: random, one a process.';
comment on column halo_beats.ordinal is
  'Rises with each heartbeat of a replica, even if the clock is set back.';
comment on column halo_beats.feature_level is 'The newest record types that the replica can read.';
comment on column halo_beats.version is 'Its release; may be empty.';
comment on column halo_beats.host is 'Its machine; may be empty.';
comment on column halo_beats.leases is 'The leases that it holds.';
comment on column halo_beats.streams is 'The streams that the next four columns describe.';
comment on column halo_beats.positions is 'How far it has folded each.';
comment on column halo_beats.fold_versions is 'The version of each fold.';
comment on column halo_beats.state_digests is 'The digest of each folded state.';
comment on column halo_beats.history_digests is 'The digest of the row at each position.';
comment on column halo_beats.kinds_digest is 'Reserved for a digest of its kinds of resources.';

-- Running replicas must keep their heartbeats, even if `migrate` is given no role.
do $$
declare
  server text;
begin
  for server in
    select case when a.grantee = 0 then 'public' else a.grantee::regrole::text end
    from pg_class c, aclexplode(coalesce(c.relacl, acldefault('r', c.relowner))) a
    where c.oid = 'halo_heartbeat'::regclass and a.privilege_type = 'INSERT'
  loop
    execute 'grant select, insert, update, delete on halo_beats to ' || server;
    execute 'grant update (min_binary_schema) on halo_schema_migrations to ' || server;
  end loop;
end
$$;

-- A rewritten table looks empty to a snapshot from before the rewrite. A stable function reads with
-- its caller's snapshot. Each query of a volatile one locks its tables and then takes its own.
alter function halo_tails volatile;

create or replace function halo_catch_up(
  streams integer[], positions bigint[], newest_of integer,
  quiet_server timestamptz, quiet_snapshot text,
  setting_names text[] default null, setting_values text[] default null)
returns table (
  server_start timestamptz, journal oid, in_recovery boolean,
  stream_id integer, row_position bigint, tx bigint, key bytea, previous bigint, flags smallint,
  at timestamptz, checksum bigint, digest bigint, record bytea,
  clock timestamptz, snapshot text)
language plpgsql volatile as $$
declare
  ignored pg_catalog.text;
  returned bigint;
  is_quiet boolean;
begin
  if setting_names is not null then
    ignored := pg_catalog.set_config(setting_names[1], setting_values[1], true);
  end if;
  server_start := pg_postmaster_start_time();
  in_recovery := pg_is_in_recovery();
  clock := transaction_timestamp();
  -- Equal snapshots of one session show the same rows, and so does any snapshot between them.
  snapshot := concat(pg_backend_pid(), ' ', pg_current_snapshot());
  is_quiet := snapshot = quiet_snapshot and server_start = quiet_server;
  if is_quiet is not true then
    for i in 2..coalesce(cardinality(setting_names), 0) loop
      ignored := set_config(setting_names[i], setting_values[i], true);
    end loop;
    lock table halo_journal in access share mode;
  end if;
  journal := to_regclass('halo_journal');
  return next;
  if is_quiet then
    return;
  end if;

  -- The newest rows come first, so that a long backlog is declined before any record is sent.
  return query
    select null::timestamptz, null::oid, null::boolean, j.stream_id, j.position, j.tx, j.key,
      j.previous, j.flags, j.at, j.checksum, j.digest,
      case when (j.position - c.after < 1000 or c.id = newest_of)
        and sum(octet_length(j.record) + 128) over (rows unbounded preceding) <= 8388608
        then j.record end,
      null::timestamptz, null::text
    from (select unnest(streams), unnest(positions)) c(id, after),
      lateral (
        select * from halo_journal j where j.stream_id = c.id and j.position > c.after
        order by j.position desc limit case when c.id = newest_of then 1 else 1000 end) j;
  -- A stream that was compacted past the caller has a gap, or else three rows at least. Floors only
  -- rise, so the later snapshot misses none.
  get diagnostics returned = row_count;
  if returned >= 3 then
    if exists (
      select from halo_streams s where s.stream_id <> newest_of
        and s.floor > positions[array_position(streams, s.stream_id)] + 1)
    then
      return next;
    end if;
  end if;
  -- A stricter default keeps the snapshot from before the lock. It must know the tables' files.
  if current_setting('transaction_isolation') <> 'read committed' then
    if 2 > (
      select count(*) from pg_class c where c.oid = any(array[journal, to_regclass('halo_streams')])
        and c.relfilenode = pg_relation_filenode(c.oid))
    then
      return next;
    end if;
  end if;
end
$$;

-- Statistics hold sampled values, which would outlive an erasure. A table's owner can remove them
-- only by declaring the column's type again. That rewrites nothing, but it resets the storage mode
-- and would read every row for the column's checks. Those therefore come back as NOT VALID, which
-- still checks each new row.
do $$
declare
  private record;
  without_checks text;
  with_checks text;
begin
  for private in
    select a.attrelid::regclass as relation, p.table_name, a.attname, a.attnum, a.attstorage
    from (values
      ('halo_journal', 'key'), ('halo_journal', 'record'),
      ('halo_idempotency', 'key'), ('halo_idempotency', 'request'), ('halo_idempotency', 'answer'),
      ('halo_kv', 'key'), ('halo_kv', 'value'),
      ('halo_budget_buckets', 'key'), ('halo_budget_reservations', 'key'),
      ('halo_shadow_jobs', 'payload'), ('halo_shadow_pairs', 'pair')) p(table_name, column_name)
    join pg_attribute a on a.attrelid = p.table_name::regclass and a.attname = p.column_name
    order by a.attrelid, a.attnum
  loop
    execute format('alter table %s alter %I set statistics 0', private.relation, private.attname);
    continue when not exists (
      select from pg_stats s where s.schemaname = current_schema()
        and s.tablename = private.table_name and s.attname = private.attname);
    select string_agg(format(', drop constraint %I', c.conname), ''),
      string_agg(format(', add constraint %I check (%s) not valid',
        c.conname, pg_get_expr(c.conbin, c.conrelid)), '')
    into without_checks, with_checks
    from pg_constraint c
    where c.conrelid = private.relation and c.contype = 'c' and private.attnum = any(c.conkey);
    begin
      execute format('alter table %s alter %I type bytea%s%s',
        private.relation, private.attname, without_checks, with_checks);
    exception when feature_not_supported then
      raise dependent_objects_still_exist using message = format(
        'cannot remove the statistics of %s.%s: %s; drop that object, migrate, and create it again',
        private.relation, private.attname, sqlerrm);
    end;
    if private.attstorage = 'e' then
      execute format('alter table %s alter %I set storage external',
        private.relation, private.attname);
    end if;
  end loop;
end
$$;
