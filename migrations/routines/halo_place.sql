create or replace procedure halo_place(
  -- The rows. Their transactions count from 1, and a negative `previous` is the distance to an
  -- earlier row of this call.
  row_streams integer[], row_txs integer[], row_keys bytea[], row_previous bigint[],
  row_flags smallint[], row_contents bigint[], row_records bytea[],
  answer_keys bytea[], answer_requests bytea[], answer_bodies bytea[], answer_txs integer[],
  -- The view on which the caller decided, and what it read there. A key and a prefix begin with the
  -- four bytes of their stream. Those bytes alone, as a key, stand for the whole stream.
  streams integer[], positions bigint[], digests bigint[], view_tx bigint, new_keys bytea[],
  read_keys bytea[], read_prefixes bytea[], model_streams integer[], read_facts integer[],
  -- What later callers will compare their own reads with.
  own_declarations bigint, changed_facts integer[], own_call bigint,
  -- The server that the caller expects, and the caller's session.
  server_start timestamptz, journal integer, expires timestamptz, requires_standby boolean,
  mark bigint, setting_names text[], setting_values text[],
  out is_done boolean, out has_standby boolean, out newest_tx bigint, out news bytea,
  out answers bytea)
language plpgsql as $$
declare
  ignored pg_catalog.text;
  ids integer[];
  ends bigint[];
  end_digests bytea[];
  harmless_txs bigint[];
  harmless_times timestamptz[];
  is_stale boolean;
  marked bigint;
  clock timestamptz;
  placed_at timestamptz;
  stamp bytea;
  s integer;
  row_positions bigint[];
  row_checksums bytea[];
  row_digests bytea[];
  inserted bigint;
  is_whole boolean;
begin
  -- A stricter default would keep the snapshot from before the lock.
  if pg_catalog.textne(pg_catalog.current_setting('transaction_isolation'), 'read committed') then
    commit;
    set transaction isolation level read committed;
  end if;
  ignored := pg_catalog.set_config(setting_names[1], setting_values[1], true);
  for i in 2..cardinality(setting_names) loop
    ignored := set_config(setting_names[i], setting_values[i], true);
  end loop;
  is_done := false;
  has_standby := btrim(current_setting('synchronous_standby_names'), E' \t') <> '';
  if current_setting('transaction_read_only') = 'on' or requires_standby and not has_standby
    or pg_postmaster_start_time() <> server_start then
    return;
  end if;
  ignored := pg_advisory_xact_lock_shared(mark);
  if not pg_try_advisory_xact_lock(journal, 0) then
    begin
      ignored := pg_advisory_xact_lock(journal, 0);
    exception when lock_not_available then
      newest_tx := view_tx;
      return;
    end;
  end if;

  -- A lost write leaves its facts behind. They are older than the rows that have its number now.
  if cardinality(model_streams) > 0 then
    select array_agg(h.tx), array_agg(h.at) into harmless_txs, harmless_times from (
      select generate_series(k.first_tx, k.last_tx), k.at from (
        select * from halo_calls k where k.last_tx > view_tx order by k.last_tx limit 1000) k
      where k.declarations = own_declarations and not k.facts && read_facts) h(tx, at);
  end if;
  select array_agg(c.id), array_agg(coalesce(t.position, 0)),
    array_agg(int8send(coalesce(t.digest, 0))), coalesce(max(t.tx), 0), max(t.at),
    (select d.tx from halo_durable d order by d.tx desc limit 1),
    bool_or(case
      when c.after is null then false
      when c.after = coalesce(t.position, 0) then c.digest <> coalesce(t.digest, 0)
      when coalesce(t.position, 0) - c.after not between 0 and 1000 or c.floor > c.after
        or int4send(c.id) = any(read_keys) then true
      else exists (
        select from halo_journal j
        where j.stream_id = c.id and j.position between c.after and t.position and case
          when j.position = c.after then j.digest <> c.digest
          else int4send(c.id) || coalesce(j.key, '') = any(read_keys)
            or c.id = any(model_streams)
              and (j.at <= harmless_times[array_position(harmless_txs, j.tx)]) is not true
            or cardinality(read_prefixes) > 0 and exists (
              select from unnest(read_prefixes) p
              where substr(int4send(c.id) || coalesce(j.key, ''), 1, length(p)) = p) end) end)
  into ids, ends, end_digests, newest_tx, placed_at, marked, is_stale
  from (
    select s.stream_id, s.floor, positions[array_position(streams, s.stream_id)],
      digests[array_position(streams, s.stream_id)]
    from halo_streams s) c(id, floor, after, digest)
  left join lateral (
    select j.position, j.digest, j.tx, j.at from halo_journal j
    where j.stream_id = c.id order by j.position desc limit 1) t on true;
  -- That query has locked the table, so nobody can replace it any more.
  if to_regclass('halo_journal')::oid::integer <> journal then
    newest_tx := null;
    return;
  end if;
  -- New rows would be read at once if there were no mark, or one of a journal that was longer.
  if marked is null or marked > newest_tx then
    delete from halo_durable d where d.tx > newest_tx;
    insert into halo_durable values (newest_tx, ~own_call);
  end if;
  if cardinality(new_keys) > 0 then
    select string_agg(record_send(row(a.key, a.request, a.answer, a.tx, a.at)), '') into answers
    from halo_idempotency a where a.key = any(new_keys);
  end if;
  clock := clock_timestamp();
  is_done := not is_stale and answers is null and clock <= expires;

  if is_done and cardinality(row_streams) > 0 then
    placed_at := greatest(placed_at, clock);
    stamp := int8send((extract(epoch from placed_at) * 1000000)::bigint);
    for i in 1..cardinality(row_streams) loop
      s := array_position(ids, row_streams[i]);
      ends[s] := ends[s] + 1;
      row_positions[i] := ends[s];
      if row_previous[i] < 0 then
        row_previous[i] := ends[s] + row_previous[i];
      end if;
      row_checksums[i] := substr(sha256(int8send(row_contents[i]) || int8send(ends[s])
        || int8send(row_previous[i]) || int8send(newest_tx + row_txs[i]) || stamp), 1, 8);
      end_digests[s] := substr(sha256(end_digests[s] || row_checksums[i]), 1, 8);
      row_digests[i] := end_digests[s];
    end loop;
    insert into halo_journal
      (stream_id, position, tx, key, previous, flags, at, checksum, digest, record)
    select unnest(row_streams), unnest(row_positions), newest_tx + unnest(row_txs),
      unnest(row_keys), nullif(unnest(row_previous), 0), unnest(row_flags), placed_at,
      ('x' || encode(unnest(row_checksums), 'hex'))::bit(64)::bigint,
      ('x' || encode(unnest(row_digests), 'hex'))::bit(64)::bigint, unnest(row_records);
    get diagnostics inserted = row_count;
    is_whole := inserted >= cardinality(row_streams);
    if cardinality(answer_keys) > 0 then
      insert into halo_idempotency (key, request, answer, tx, at)
      select unnest(answer_keys), unnest(answer_requests), unnest(answer_bodies),
        newest_tx + unnest(answer_txs), placed_at;
      get diagnostics inserted = row_count;
      is_whole := is_whole and inserted >= cardinality(answer_keys);
    end if;
    insert into halo_calls values (newest_tx + row_txs[cardinality(row_txs)], own_call,
      newest_tx + 1, placed_at, own_declarations, changed_facts);
    -- A trigger, a rule or a policy can drop a row without a word.
    if not (is_whole and found) or clock_timestamp() > expires then
      rollback;
      is_done := false;
      newest_tx := case when clock_timestamp() > expires then view_tx end;
      return;
    end if;
    newest_tx := newest_tx + row_txs[cardinality(row_txs)];
  end if;

  -- This commit frees the lock without waiting for the disk, and ends the settings.
  ignored := set_config('synchronous_commit', 'off', true);
  commit and chain;
  -- A direct session has all settings but the time for the journal's lock.
  if setting_names[2] is not null then
    ignored := pg_catalog.set_config(setting_names[1], setting_values[1], true);
    for i in 2..cardinality(setting_names) loop
      ignored := set_config(setting_names[i], setting_values[i], true);
    end loop;
    if current_setting('transaction_timeout', true) <> '0' then
      ignored := set_config('transaction_timeout', '0', true);
    end if;
  end if;
  if current_setting('synchronous_commit') not in ('on', 'remote_apply') then
    ignored := set_config('synchronous_commit', 'on', true);
  end if;
  ignored := pg_advisory_xact_lock_shared(mark);
  -- The reply has the columns of halo_catch_up, whose comments explain the bound on its size.
  select string_agg(record_send(n), '') into news from (
    select server_start, journal, false, null::integer, null::bigint, null::bigint, null::bytea,
      null::bigint, null::smallint, null::timestamptz, null::bigint, null::bigint, null::bytea,
      clock
    union all
    select null, null, null, j.stream_id, j.position, j.tx, j.key, j.previous, j.flags, j.at,
      j.checksum, j.digest,
      case when (j.position - c.after) * greatest(octet_length(j.record), 4096) <= 8388608
        then j.record end,
      null
    from (select unnest(streams), unnest(positions)) c(id, after),
      lateral (
        select * from halo_journal j
        where c.after < ends[array_position(ids, c.id)] and j.stream_id = c.id
          and j.position > c.after and j.position <= ends[array_position(ids, c.id)]
        order by j.position desc limit 2048) j) n;
  -- Every reply rests on those rows, so it too waits for their mark.
  insert into halo_durable values (newest_tx, own_call);
  if not found then
    raise 'a trigger, a rule or a policy has dropped the mark';
  end if;
  commit;
end
$$;
comment on procedure halo_place is
  'Takes the journal''s lock, and appends the rows unless something that the caller read has '
  'changed. It returns the news once they are durable, or no news if it could not look.';
