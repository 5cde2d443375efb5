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
