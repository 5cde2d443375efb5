-- Lists each resource's path, with what HyperFleet answers to a GET of it and of its statuses.
create or replace function pg_temp.shown(at timestamptz) returns text immutable language sql as
  $$ select rtrim(rtrim(to_char(at at time zone 'utc', 'YYYY-MM-DD"T"HH24:MI:SS.US'), '0'), '.')
       || 'Z' $$;

select r.href,
  jsonb_strip_nulls(jsonb_build_object(
    'id', r.id, 'kind', r.kind, 'name', r.name, 'href', r.href, 'generation', r.generation,
    'tenancy', r.tenancy, 'created_by', r.created_by, 'updated_by', r.updated_by,
    'deleted_by', r.deleted_by,
    'created_time', pg_temp.shown(r.created_time), 'updated_time', pg_temp.shown(r.updated_time),
    'deleted_time', pg_temp.shown(r.deleted_time),
    'labels', (select jsonb_object_agg(key, value) from resource_labels where resource_id = r.id),
    'owner_references', case when r.owner_id is not null then
      jsonb_build_object('id', r.owner_id, 'kind', r.owner_kind, 'href', r.owner_href) end,
    'references', (
      select jsonb_object_agg(ref_type,
        jsonb_build_array(jsonb_build_object('id', t.id, 'kind', t.kind, 'href', t.href)))
      from resource_references join resources t on t.id = target_id where source_id = r.id),
    'status', jsonb_build_object('conditions', (
      select coalesce(jsonb_agg(to_jsonb(c) - 'resource_id' || jsonb_build_object(
          'created_time', pg_temp.shown(c.created_time),
          'last_updated_time', pg_temp.shown(last_updated_time),
          'last_transition_time', pg_temp.shown(last_transition_time))
        order by array_position(array['Reconciled', 'LastKnownReconciled', 'ValidationSuccessful'],
          type::text)), '[]')
      from resource_conditions c where resource_id = r.id)))) || jsonb_build_object('spec', r.spec),
  (select coalesce(jsonb_agg(jsonb_strip_nulls(jsonb_build_object(
      'adapter', adapter, 'observed_generation', observed_generation, 'data', coalesce(data, '{}'),
      'metadata', metadata, 'created_time', pg_temp.shown(s.created_time),
      'last_report_time', pg_temp.shown(last_report_time),
      'conditions', (
        select jsonb_agg(one || jsonb_build_object('last_transition_time',
          pg_temp.shown(regexp_replace(one ->> 'last_transition_time', '(\.\d{6})\d*',
            '\1')::timestamptz)))
        from jsonb_array_elements(conditions) one))) order by adapter), '[]')
   from adapter_statuses s where resource_type = r.kind and resource_id = r.id)
from resources r order by r.id;
