-- halo_reader_streams explains the attributes and `store`.
create or replace function halo_reader_migrations(store halo_readers default null)
returns table (version integer, name text, min_binary_schema integer)
language plpgsql volatile security definer set search_path=pg_catalog, pg_temp as $$
begin
  return query execute format(
    'select version, name, min_binary_schema from %s.halo_schema_migrations order by version',
    (select t.typnamespace::regnamespace from pg_type t where t.oid = pg_typeof(store)));
end
$$;
comment on function halo_reader_migrations is 'Returns the migrations that were applied.';
