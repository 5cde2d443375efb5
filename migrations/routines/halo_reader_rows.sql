-- halo_reader_streams explains the attributes and `store`.
create or replace function halo_reader_rows(
  stream integer, after bigint, max_rows bigint, store halo_readers default null)
returns table (
  stream_id integer, "position" bigint, tx bigint, key bytea, previous bigint, flags smallint,
  at timestamptz, checksum bigint, digest bigint, record bytea)
language plpgsql volatile security definer set search_path=pg_catalog, pg_temp as $$
declare
  home regnamespace := (select t.typnamespace from pg_type t where t.oid = pg_typeof(store));
  is_whole boolean;
  last_position bigint;
  whole_streams integer[];
  whole_ends bigint[];
begin
  execute format($sql$
    select bool_or(s.is_whole) filter (where s.stream_id = $1),
      max(s.row_position) filter (where s.stream_id = $1),
      array_agg(s.stream_id) filter (where s.is_whole),
      array_agg(s.row_position) filter (where s.is_whole)
    from %s.halo_reader_streams() s$sql$, home)
  into is_whole, last_position, whole_streams, whole_ends using stream;
  if is_whole is null then
    raise insufficient_privilege using message =
      format('halo_reader_rows: the role may not read stream %s', stream);
  end if;

  -- The metadata of a write is shown if the write has a row in a whole stream. The journal has no
  -- index of transactions, so that takes a binary search. Other rows keep only their places, by
  -- which the caller searches.
  return query execute format($sql$
    select j.stream_id, j.position, j.tx, case when is_shown then j.key end, j.previous, j.flags,
      j.at, case when is_shown then j.checksum else 0 end, case when $4 then j.digest else 0 end,
      case when is_shown then j.record else '' end
    from (
      select j.*, $4 or exists (
        with recursive probe(stream_id, low, high, is_found) as (
          select unnest($5), 1::bigint, unnest($6), false
          union all
          select p.stream_id, case when m.tx < j.tx then m.position + 1 else p.low end,
            case when m.tx > j.tx then (p.low + p.high) / 2 - 1 else p.high end, m.tx = j.tx
          from probe p, lateral (
            select m.position, m.tx from %1$s.halo_journal m
            where m.stream_id = p.stream_id and m.position >= (p.low + p.high) / 2
            order by m.position limit 1) m
          where p.low <= p.high and not p.is_found)
        select from probe where is_found) as is_shown
      from %1$s.halo_journal j where j.stream_id = $1 and j.position > $2 and j.position <= $7
      order by j.position limit $3) j$sql$, home)
  using stream, after, max_rows, is_whole, whole_streams, whole_ends, last_position;
end
$$;
comment on function halo_reader_rows is
  'Returns the next rows of a stream that the login may read.';
