-- Shortens the time for which a writer holds the journal's lock. It changes no stored row.
--
-- It may run again over its own objects, which `pg_restore --clean` of an older dump leaves behind.
--
-- Needs: a binary of schema 2 or newer.
-- Locks: an exclusive one on halo_idempotency for a moment. It reads no table.
-- min-binary-schema: 2

-- Responses are compressed under the lock, and pglz takes several times as long as LZ4. A row that
-- fits a page stays out of the TOAST table.
alter table halo_idempotency
  alter key set storage main, alter request set storage main, alter answer set storage main;
do $$
begin
  alter table halo_idempotency alter answer set compression lz4;
exception when feature_not_supported then
  null;
end
$$;

create or replace function halo_lock(
  statement_ms bigint, chained_streams integer[], answer_keys bytea[])
returns table (
  stream_id integer, floor bigint, floor_digest bigint, floor_rows bigint, floor_sum bigint,
  row_position bigint, tx bigint, at timestamptz, digest bigint, record bytea,
  clock timestamptz, server_start timestamptz, journal oid, in_recovery boolean,
  locked_journal oid, began timestamptz, answers bytea)
language plpgsql volatile as $$
declare
  ignored text;
begin
  began := transaction_timestamp();
  locked_journal := 'halo_journal'::text::regclass;
  -- Each later query takes a new snapshot, because this function is volatile.
  ignored := pg_advisory_xact_lock(locked_journal::integer, 0);
  ignored := set_config('statement_timeout', least(10000, greatest(1,
    statement_ms - (date_part('epoch', clock_timestamp() - began) * 1000)::bigint))::text, true);
  if cardinality(answer_keys) > 0 then
    select string_agg(record_send(row(a.key, a.request, a.answer, a.tx, a.at)), '') into answers
    from halo_idempotency a where a.key = any(answer_keys);
  end if;
  return query
    select s.stream_id, s.floor, s.floor_digest, s.floor_rows, s.floor_sum, j.position, j.tx, j.at,
      j.digest, case when s.stream_id = any(chained_streams) then j.record end,
      clock_timestamp(), pg_postmaster_start_time(), (select to_regclass('halo_journal')::oid),
      pg_is_in_recovery(), null::oid, null::timestamptz, null::bytea
    from halo_streams s left join lateral (
      select * from halo_journal j
      where j.stream_id = s.stream_id order by j.position desc limit 1) j on true
    order by s.stream_id;
  return next;
end
$$;
comment on function halo_lock is
  'Takes the journal''s lock, and returns the rows of halo_tails and one with stored responses.';

-- A prepared catch-up needs this for few rows. As subqueries, these would be set up for every call.
create or replace function halo_is_page(stream integer, after bigint, last bigint)
returns boolean language plpgsql stable as $$
begin
  return (select s.floor <= after + 1 from halo_streams s where s.stream_id = stream)
    and 8388608 >= (
      select sum(octet_length(j.record)) from halo_journal j
      where j.stream_id = stream and j.position > after and j.position <= last);
end
$$;
comment on function halo_is_page is
  'Says whether these rows of a stream fit a page, and compaction has not passed them.';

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
  -- A pooler has several sessions, so the caller may name several.
  snapshot := concat(pg_backend_pid(), ' ', pg_current_snapshot());
  is_quiet := snapshot = any(string_to_array(quiet_snapshot, ';')) and server_start = quiet_server;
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

  -- The newest rows come first, so that a long backlog is declined before any record is sent. The
  -- n-th row may have an n-th of a page, which bounds the bytes without a running sum. Row 1,000
  -- never fits. Only a larger row among the first 100 gets the exact sum.
  return query
    select null::timestamptz, null::oid, null::boolean, j.stream_id, j.position, j.tx, j.key,
      j.previous, j.flags, j.at, j.checksum, j.digest,
      case when c.id = newest_of
        or (j.position - c.after) * greatest(octet_length(j.record), 8389) <= 8388608
        or j.position - c.after <= 100 and 8388608 >= (
          select sum(octet_length(k.record)) from halo_journal k
          where k.stream_id = c.id and k.position > c.after and k.position <= j.position)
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
