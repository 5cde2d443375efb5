-- A role that may read only some streams has no right on any table, and calls the functions
-- halo_reader_*, which run as the tables' owner. Views would keep a restore from dropping a table.
--
-- Others may be able to create objects in the store's schema, so their search path lacks it. The
-- type of `store` tells them the schema, also after that was renamed. The rows of halo_readers
-- decide, because a restore without privileges lets every role execute them.
--
-- This one is volatile for the same reason as halo_tails, and hides the same rows as halo_readable.
create or replace function halo_reader_streams(
  chained_streams integer[] default '{}', store halo_readers default null)
returns table (
  stream_id integer, floor bigint, floor_digest bigint, floor_rows bigint, floor_sum bigint,
  row_position bigint, tx bigint, at timestamptz, digest bigint, record bytea,
  name text, is_whole boolean)
language plpgsql volatile security definer set search_path=pg_catalog, pg_temp as $$
declare
  home regnamespace := (select t.typnamespace from pg_type t where t.oid = pg_typeof(store));
begin
  return query execute format($sql$
    with named as (
      select r.stream_id from %1$s.halo_readers r
      where pg_has_role(session_user, to_regrole(quote_ident(r.role_name)), 'member'))
    select s.stream_id, s.floor, s.floor_digest, s.floor_rows, s.floor_sum, j.position, j.tx, j.at,
      case when is_whole then j.digest else 0 end,
      case when is_whole and s.stream_id = any($1) then j.record end, s.name, is_whole
    from %1$s.halo_streams s
      cross join lateral (
        select s.stream_id in (table named) or s.name = 'halo-lineage') w(is_whole)
      left join lateral (
        select * from %1$s.halo_journal j
        where j.stream_id = s.stream_id and (j.flags & 16 = 0
          or j.tx <= (select coalesce(max(d.tx), 9223372036854775807) from %1$s.halo_durable d))
        order by j.position desc limit 1) j on true
    where exists (table named) and (is_whole or s.name = 'halo-metadata') and not exists (
      select from %1$s.halo_kv k where k.key = convert_to('person-keys/' || s.stream_id, 'UTF8'))
    order by s.stream_id$sql$, home) using chained_streams;
  -- The caller cannot lock the tables before it takes a snapshot that lasts.
  if current_setting('transaction_isolation') <> 'read committed' and 2 > (
    select count(*) from pg_class c
    where c.relnamespace = home and c.relname in ('halo_journal', 'halo_streams')
      and c.relfilenode = pg_relation_filenode(c.oid)) then
    raise serialization_failure using message = 'the journal was rewritten during the read';
  end if;
end
$$;
comment on function halo_reader_streams is
  'Returns where the streams end that the login may read, in whole or, of the metadata, in part.';
