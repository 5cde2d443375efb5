-- A prepared catch-up needs this for few rows. As subqueries, these would be set up for every call.
create or replace function halo_is_page(stream integer, after bigint, last bigint)
returns boolean language plpgsql stable as $$
begin
  return (select s.floor <= after + 1 from halo_streams s where s.stream_id = stream)
    and 8388608 >= (
      select sum(octet_length(j.record)) from halo_journal j
      where j.stream_id = stream and j.position > after and j.position <= last);
end
$$;
comment on function halo_is_page is
  'Says whether these rows of a stream fit a page, and compaction has not passed them.';
