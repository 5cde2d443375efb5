-- A rewritten table looks empty to a snapshot from before the rewrite. A stable function reads with
-- its caller's snapshot. Each query of a volatile one locks its tables and then takes its own.
create or replace function halo_tails(chained_streams integer[])
returns table (
  stream_id integer, floor bigint, floor_digest bigint, floor_rows bigint, floor_sum bigint,
  row_position bigint, tx bigint, at timestamptz, digest bigint, record bytea,
  clock timestamptz, server_start timestamptz, journal oid, in_recovery boolean)
language plpgsql volatile as $$
begin
  server_start := pg_postmaster_start_time();
  journal := to_regclass('halo_journal');
  return query
    select s.stream_id, s.floor, s.floor_digest, s.floor_rows, s.floor_sum, j.position, j.tx, j.at,
      j.digest, case when s.stream_id = any(chained_streams) then j.record end,
      clock_timestamp(), server_start, journal, pg_is_in_recovery()
    from halo_streams s left join lateral (
      select * from halo_readable() j
      where j.stream_id = s.stream_id order by j.position desc limit 1) j on true
    order by s.stream_id;
end
$$;
comment on function halo_tails is 'Returns where each stream ends.';
