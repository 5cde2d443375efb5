create or replace function halo_insert(
  row_streams integer[], row_positions bigint[], row_txs bigint[], row_keys bytea[],
  row_previous bigint[], row_flags smallint[], row_times timestamptz[], row_checksums bigint[],
  row_digests bigint[], row_records bytea[], new_rows bigint,
  answer_keys bytea[], answer_requests bytea[], answer_bodies bytea[], answer_txs bigint[],
  answer_times timestamptz[], new_answers bigint)
returns boolean language plpgsql as $$
declare
  inserted_rows bigint;
  inserted_answers bigint := 0;
begin
  insert into halo_journal
    (stream_id, position, tx, key, previous, flags, at, checksum, digest, record)
  select unnest(row_streams), unnest(row_positions), unnest(row_txs), unnest(row_keys),
    unnest(row_previous), unnest(row_flags), unnest(row_times), unnest(row_checksums),
    unnest(row_digests), unnest(row_records);
  get diagnostics inserted_rows = row_count;
  if new_answers > 0 then
    insert into halo_idempotency (key, request, answer, tx, at)
    select unnest(answer_keys), unnest(answer_requests), unnest(answer_bodies),
      unnest(answer_txs), unnest(answer_times);
    get diagnostics inserted_answers = row_count;
  end if;
  return inserted_rows >= new_rows and inserted_answers >= new_answers;
end
$$;
comment on function halo_insert is
  'Inserts rows and responses for a caller that has the lock. Returns false if a trigger, a rule '
  'or a policy has dropped one; the caller must then roll back.';
