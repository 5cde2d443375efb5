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
