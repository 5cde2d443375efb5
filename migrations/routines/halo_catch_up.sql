-- It is volatile for the same reason as halo_tails.
create or replace function halo_catch_up(
  streams integer[], positions bigint[], newest_of integer, quiet_server timestamptz,
  quiet_snapshot text, setting_names text[] default null, setting_values text[] default null)
returns table (
  server_start timestamptz, journal oid, in_recovery boolean,
  stream_id integer, row_position bigint, tx bigint, key bytea, previous bigint, flags smallint,
  at timestamptz, checksum bigint, digest bigint, record bytea, clock timestamptz, snapshot text)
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
        select * from halo_readable() j where j.stream_id = c.id and j.position > c.after
        order by j.position desc limit case when c.id = newest_of then 1 else 1000 end) j;
  -- A stream that was compacted past the caller has a gap, or else three rows at least. Floors only
  -- rise, so the later snapshot misses none.
  get diagnostics returned = row_count;
  if returned >= 3 then
    if exists (
      select from halo_streams s where s.stream_id <> newest_of
        and s.floor > positions[array_position(streams, s.stream_id)] + 1) then
      return next;
    end if;
  end if;
  -- A stricter default keeps the snapshot from before the lock. It must know the tables' files.
  if current_setting('transaction_isolation') <> 'read committed' then
    if 2 > (
      select count(*) from pg_class c where c.oid = any(array[journal, to_regclass('halo_streams')])
        and c.relfilenode = pg_relation_filenode(c.oid)) then
      return next;
    end if;
  end if;
end
$$;
comment on function halo_catch_up is
  'Returns who answers, then the rows after each position; of `newest_of` only the last one. A '
  'further row without a record, or a gap, says that the caller has to read in pages instead.';
