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
