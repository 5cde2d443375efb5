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
