-- Fills HyperFleet's tables with `test.resources` resources. Of every ten, three are clusters, four
-- are node pools, and the rest are a channel, its version and a WIF configuration.
create function id_of(i int) returns text immutable language sql as
  $$ select format('019b0000-0000-7000-8000-%s', lpad(to_hex(i), 12, '0')) $$;

create temporary table plan as
select i, id_of(i) id, i / 10 family,
  (array['Cluster', 'Cluster', 'Cluster', 'NodePool', 'NodePool', 'NodePool', 'NodePool', 'Channel',
         'Version', 'WifConfig'])[i % 10 + 1] kind,
  i - (array[null, null, null, 3, 4, 5, 5, null, 1, null])[i % 10 + 1] as owner,
  timestamptz '2026-03-01 00:00:00+00' + i * interval '1.000137 s' as at,
  -- The second cluster of every fourth family is being deleted, with its node pool.
  i / 10 % 4 = 1 and i % 10 in (1, 6) is_deleted
from generate_series(0, current_setting('test.resources')::int - 1) i;

insert into resources
select p.id, p.at, p.at + p.i % 3 * interval '1 hour',
  case when p.is_deleted then p.at + '1 day' end, p.kind,
  case p.kind when 'Version' then '4.17.' || p.family when 'Channel' then 'Größe Süd ' || p.family
    else 'n-' || p.i end,
  coalesce(o.href || '/', '/api/hyperfleet/v1/') || lower(p.kind) || 's/' || p.id,
  'alice@example.com', 'bob@example.com', case when p.is_deleted then 'carol@example.com' end,
  o.id, o.kind, o.href,
  jsonb_build_object('region', 'eu-' || p.i % 7, 'replicas', p.i % 50, 'share', 0.25, 'unset', null,
    'note', E'a "quoted" line\nand <another> \\ 東京', 'zones', jsonb_build_array('a', 'b')),
  1 + p.i % 3,
  case when p.family % 5 = 0 then '{}' else jsonb_build_object('org', 'org-' || p.family % 40) end
from plan p left join (
  select i, id, kind, '/api/hyperfleet/v1/' || lower(kind) || 's/' || id href from plan) o
    on o.i = p.owner;

insert into resource_labels
select id, key, value
from plan, lateral (values ('env', 'e' || i % 4), ('example.com/team', '')) l (key, value)
where i % 3 > 0;

insert into resource_references
select id, 'wif_config', id_of(i + 9), 'WifConfig' from plan where i % 10 = 0;

insert into adapter_statuses
select id || adapter, at + '1 min', '0001-01-01 00:00:00+00', kind, id, adapter, 1 + i % 3,
  at + '2 min',
  (select jsonb_agg(jsonb_build_object('type', type, 'status', 'True',
     'reason', case when i % 5 = 0 then '' else 'Done' end,
     'message', (array['it works', '', null])[i % 3 + 1],
     'last_transition_time', '2026-03-01T02:00:00.123456789+02:00'))
   from unnest(array['Available', 'Applied', 'Health']) type),
  case when i % 2 = 0 then jsonb_build_object('attempt', i) end,
  case when i % 4 = 0 then jsonb_build_object('job_name', 'job-' || i) end
from plan, unnest(array['validation', 'hypershift']) adapter where kind in ('Cluster', 'NodePool');

insert into resource_conditions
select id, type,
  case when kind = 'Cluster' and type like '%Reconciled' then 'False' else 'True' end,
  'AsHyperFleetSaid', (array['in its own words', null, ''])[i % 3 + 1],
  1 + i % 3, at, at + '2 min', at + '1 min'
from plan, unnest(array['Reconciled', 'LastKnownReconciled', 'ValidationSuccessful',
  'HypershiftSuccessful']) type
where kind in ('Cluster', 'NodePool');

-- A healthy database also has reports of deleted resources, and tables that nothing reads any more.
insert into adapter_statuses
values ('left', now(), now(), 'Channel', 'gone', 'mirror', 1, now(), '[]');
create table clusters as select 'old-' || i id from generate_series(1, 3) i;
create table node_pools (id text);
analyze;
