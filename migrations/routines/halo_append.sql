-- The responses, fences and keys that a call does not have may be null.
create or replace procedure halo_append(
  -- The arguments of halo_insert.
  row_streams integer[], row_positions bigint[], row_txs bigint[], row_keys bytea[],
  row_previous bigint[], row_flags smallint[], row_times timestamptz[], row_checksums bigint[],
  row_digests bigint[], row_records bytea[], new_rows bigint,
  answer_keys bytea[], answer_requests bytea[], answer_bodies bytea[], answer_txs bigint[],
  answer_times timestamptz[], new_answers bigint,
  -- What the caller assumed when it made them.
  fence_names text[], fence_holders bytea[], fence_tokens bigint[], new_keys bytea[],
  server_start timestamptz, journal integer, last_digests bigint[], chained_streams integer[],
  last_records bytea[], not_before timestamptz, expires timestamptz, deadline timestamptz,
  requires_standby boolean, is_replicated boolean,
  -- The caller's session, and how far it has read.
  mark bigint, setting_names text[], setting_values text[], streams integer[], positions bigint[],
  out is_done boolean, out clock timestamptz, out has_standby boolean,
  out tails bytea, out news bytea, out answers bytea)
language plpgsql as $$
declare
  ignored pg_catalog.text;
  is_expected boolean;
  inserted bigint;
begin
  clock := pg_catalog.transaction_timestamp();
  -- A stricter default would keep the snapshot from before the lock.
  if pg_catalog.textne(pg_catalog.current_setting('transaction_isolation'), 'read committed') then
    commit;
    set transaction isolation level read committed;
  end if;
  ignored := pg_catalog.set_config(setting_names[1], setting_values[1], true);
  for i in 2..cardinality(setting_names) loop
    ignored := set_config(setting_names[i], setting_values[i], true);
  end loop;
  if current_setting('synchronous_commit') not in ('on', 'remote_apply') then
    ignored := set_config('synchronous_commit', 'on', true);
  end if;
  if current_setting('transaction_timeout', true) <> '0' then
    ignored := set_config('transaction_timeout', '0', true);
  end if;
  is_done := false;
  has_standby := btrim(current_setting('synchronous_standby_names'), E' \t') <> '';
  if current_setting('transaction_read_only') = 'on' or requires_standby and not has_standby
    or pg_postmaster_start_time() <> server_start then
    commit;
    return;
  end if;

  -- The rows' time is an upper bound. pg_sleep rounds up to milliseconds, so the rest is spun.
  while not_before - clock_timestamp() between interval '1 microsecond' and expires - not_before
  loop
    ignored := pg_sleep(floor(date_part('epoch', not_before - clock_timestamp()) * 1000) / 1000);
  end loop;

  ignored := pg_advisory_xact_lock_shared(mark);
  if not pg_try_advisory_xact_lock(journal, 0) then
    begin
      ignored := pg_advisory_xact_lock(journal, 0);
    exception when lock_not_available then
      is_expected := false;
    end;
  end if;
  if is_expected is null and cardinality(fence_names) > 0 then
    -- The leases are judged in a later statement than the one that waits for them.
    perform from halo_leases l where l.name = any(fence_names) order by l.name for no key update;
    is_expected := not exists (
      select from unnest(fence_names, fence_holders, fence_tokens) f(name, holder, token)
      where not exists (
        select from halo_leases l where l.name = f.name and l.holder = f.holder
          and l.token = f.token and l.expires_at > clock_timestamp()));
  end if;
  if not is_expected then
    commit;
    return;
  end if;

  is_expected := last_digests = array(
    select coalesce((
      select case when j.stream_id <> all(chained_streams) or j.record = any(last_records)
        then j.digest else -1 end
      from halo_journal j where j.stream_id = s.stream_id order by j.position desc limit 1), 0)
    from halo_streams s order by s.stream_id);
  -- That query has locked the table, so nobody can replace it any more.
  if to_regclass('halo_journal')::oid::integer <> journal then
    commit;
    return;
  end if;
  if cardinality(new_keys) > 0 then
    select string_agg(record_send(row(a.key, a.request, a.answer, a.tx, a.at)), '') into answers
    from halo_idempotency a where a.key = any(new_keys);
  end if;
  is_done := is_expected and answers is null and clock_timestamp() between not_before and expires;

  if is_done and new_rows > 0 then
    insert into halo_journal
      (stream_id, position, tx, key, previous, flags, at, checksum, digest, record)
    select unnest(row_streams), unnest(row_positions), unnest(row_txs), unnest(row_keys),
      unnest(row_previous), unnest(row_flags), unnest(row_times), unnest(row_checksums),
      unnest(row_digests), unnest(row_records);
    -- A trigger, a rule or a policy can drop a row without a word.
    get diagnostics inserted = row_count;
    is_done := inserted >= new_rows;
    if new_answers > 0 then
      insert into halo_idempotency (key, request, answer, tx, at)
      select unnest(answer_keys), unnest(answer_requests), unnest(answer_bodies),
        unnest(answer_txs), unnest(answer_times);
      get diagnostics inserted = row_count;
      is_done := is_done and inserted >= new_answers;
    end if;
    is_done := is_done and clock_timestamp() <= deadline;
    if is_done then
      commit;
    else
      rollback;
    end if;
    return;
  end if;

  if not is_done then
    select string_agg(record_send(t), '') into tails from halo_tails(chained_streams) t;
    select string_agg(record_send(n), '') into news
    from halo_catch_up(streams, positions, 0, null, null) n;
  end if;
  -- The caller will answer from what it found, which the standby may lack. A commit waits for the
  -- standby only if it has written to the log, as locking a row does.
  if has_standby and (is_done or answers is not null) and not (is_expected and is_replicated) then
    perform from halo_streams s order by s.stream_id limit 1 for key share;
  end if;
  commit;
end
$$;
comment on procedure halo_append is
  'Takes the journal''s lock, appends if all is as the caller assumed, and commits before it '
  'returns. Otherwise it writes nothing. If another try can help, it returns the news.';
