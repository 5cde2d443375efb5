-- Makes the database refuse releases up to 0.4.0, and adds the barrier by which a program on the
-- library keeps 0.5.0 and 0.6.0 out. It also marks a restored dump of those releases, and adds
-- the tables and routines of placed writes. It changes no record.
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

-- The rest is for placed writes (docs/internals/placed-writes.md). No object depends on the
-- journal's table, so an older dump can still drop that.
create table if not exists halo_durable (
  tx bigint not null,
  call_id bigint not null,
  constraint halo_durable_pkey primary key (tx, call_id)
);
comment on table halo_durable is 'Marks. Placed rows are durable up to the highest one.';
comment on column halo_durable.tx is 'All transactions up to this one are durable.';
comment on column halo_durable.call_id is 'Tells the marks of one transaction apart.';

create table if not exists halo_calls (
  last_tx bigint not null,
  call_id bigint not null,
  first_tx bigint not null,
  at timestamptz not null,
  declarations bigint not null,
  facts integer[],
  constraint halo_calls_pkey primary key (last_tx, call_id)
);
alter table halo_calls alter facts set statistics 0, alter facts set storage external;
comment on table halo_calls is 'The commits of the last minutes, with their calls and facts.';
comment on column halo_calls.last_tx is 'The last transaction of the commit.';
comment on column halo_calls.call_id is 'A random number, by which a writer finds its commit.';
comment on column halo_calls.first_tx is 'The first transaction of the commit.';
comment on column halo_calls.at is 'The time of its rows.';
comment on column halo_calls.declarations is 'A hash of the writer''s declarations and executable.';
comment on column halo_calls.facts is 'Hashes of the changed keys, or null after a purge.';

-- Rows that are here already belong to the journal that an older dump has replaced.
delete from halo_durable;
delete from halo_calls;

create or replace function halo_mark() returns bigint language plpgsql stable as $$
begin
  return (select d.tx from halo_durable d order by d.tx desc limit 1);
end
$$;
comment on function halo_mark is 'Returns the highest mark, or null if there is none.';

-- Postgres inlines this function, and looks for the mark only when it meets a placed row. The first
-- placed rows of a store come with a mark below them, so without any mark no row is under way.
create or replace function halo_readable() returns table (
  stream_id integer, "position" bigint, tx bigint, key bytea, previous bigint, flags smallint,
  at timestamptz, checksum bigint, digest bigint, record bytea)
language sql stable as $$
  select j.stream_id, j.position, j.tx, j.key, j.previous, j.flags, j.at, j.checksum, j.digest,
    j.record
  from halo_journal j
  where j.flags & 16::smallint = 0::smallint
    or j.tx <= (select coalesce(halo_mark(), 9223372036854775807))
$$;
comment on function halo_readable is 'Returns the journal without the rows that may yet be lost.';

create or replace function halo_last_placed() returns bigint language plpgsql stable as $$
begin
  return (
    select max(t.tx) from halo_streams s, lateral (
      select j.tx, j.flags from halo_journal j
      where j.stream_id = s.stream_id order by j.position desc limit 1) t
    where t.flags & 16 <> 0);
end
$$;
comment on function halo_last_placed is 'Returns the newest tx that has placed a last row.';

-- The caller's commit follows those rows in the log, so it makes them durable too.
create or replace function halo_mark_last() returns void language plpgsql as $$
begin
  if halo_mark() is not null then
    insert into halo_durable select last.tx, pg_backend_pid() from halo_last_placed() last(tx)
    where last.tx > halo_mark();
  end if;
end
$$;
comment on function halo_mark_last is 'Marks the last rows. The caller must commit synchronously.';

create or replace function halo_await_mark(patience_ms integer)
returns boolean language plpgsql as $$
declare
  ignored text;
  last_placed bigint;
  gives_up timestamptz;
begin
  ignored := pg_advisory_xact_lock('halo_journal'::text::regclass::integer, 0);
  if halo_mark() is null then
    return true;
  end if;
  last_placed := halo_last_placed();
  gives_up := clock_timestamp() + patience_ms * interval '1 millisecond';
  while last_placed > halo_mark() loop
    if clock_timestamp() > gives_up then
      perform halo_mark_last();
      return false;
    end if;
    ignored := pg_sleep(0.001);
  end loop;
  return true;
end
$$;
comment on function halo_await_mark is
  'Takes the lock, and waits for the last mark. After false, the caller commits and begins again.';

-- These two differ from their earlier versions only in reading halo_readable.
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

-- It now inserts by itself, which saves a call. Its parameters are as in migration 5, since servers
-- of 0.6.0 call it. The responses, fences and keys that a call does not have may be null.
create or replace procedure halo_append(
  row_streams integer[], row_positions bigint[], row_txs bigint[], row_keys bytea[],
  row_previous bigint[], row_flags smallint[], row_times timestamptz[], row_checksums bigint[],
  row_digests bigint[], row_records bytea[], new_rows bigint,
  answer_keys bytea[], answer_requests bytea[], answer_bodies bytea[], answer_txs bigint[],
  answer_times timestamptz[], new_answers bigint,
  fence_names text[], fence_holders bytea[], fence_tokens bigint[], new_keys bytea[],
  server_start timestamptz, journal integer, last_digests bigint[], chained_streams integer[],
  last_records bytea[], not_before timestamptz, expires timestamptz, deadline timestamptz,
  requires_standby boolean, is_replicated boolean, mark bigint, setting_names text[],
  setting_values text[], streams integer[], positions bigint[], out is_done boolean,
  out clock timestamptz, out has_standby boolean, out tails bytea, out news bytea,
  out answers bytea)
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
