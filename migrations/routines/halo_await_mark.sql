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
