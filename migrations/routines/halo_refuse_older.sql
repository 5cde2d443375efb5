-- A release reads min_binary_schema when it connects, and the triggers stop one that is connected
-- already. They know it by the setting halo.feature_level. Releases up to 0.4.0 set none, 0.5.0 and
-- 0.6.0 set 3, and the function does not run for later ones.
create or replace function halo_refuse_older() returns trigger language plpgsql as $$
declare
  is_refused boolean;
begin
  -- Every release appends under the journal's lock. A restore or a subscription does not.
  is_refused := current_setting('halo.feature_level', true) = '3'
    or tg_op = 'INSERT' and exists (
      select from pg_locks l
      where l.pid = pg_backend_pid() and l.locktype = 'advisory' and l.classid = tg_relid);
  if is_refused then
    -- After this code an older release knows that it wrote nothing, and closes the connection.
    raise read_only_sql_transaction using message =
      'a newer release uses the store, and this one is too old to write to it';
  end if;
  return null;
end
$$;
comment on function halo_refuse_older is 'Fails the writes of releases that are too old.';
