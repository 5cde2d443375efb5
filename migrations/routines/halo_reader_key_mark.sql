-- halo_reader_streams explains the attributes and `store`.
create or replace function halo_reader_key_mark(key bytea, store halo_readers default null)
returns boolean
language plpgsql volatile security definer set search_path=pg_catalog, pg_temp as $$
declare
  home regnamespace := (select t.typnamespace from pg_type t where t.oid = pg_typeof(store));
  is_marked boolean;
begin
  if (encode(key, 'escape') ~ '^person-keys/[0-9]+$') is not true then
    raise insufficient_privilege using message =
      'halo_reader_key_mark: the role may read no other key-value row';
  end if;
  execute format('select exists (select from %s.halo_kv where key = $1)', home)
  into is_marked using key;
  return is_marked;
end
$$;
comment on function halo_reader_key_mark is
  'Says whether the key-value row exists that marks a stream as a table of persons'' keys.';
