create or replace function halo_mark() returns bigint language plpgsql stable as $$
begin
  return (select d.tx from halo_durable d order by d.tx desc limit 1);
end
$$;
comment on function halo_mark is 'Returns the highest mark, or null if there is none.';
