-- The tables of HyperFleet's API, as its migrations leave them.
create table migrations (id varchar(255) primary key);
insert into migrations values
  ('202511111105'), ('202605202128'), ('202607140001'), ('202608111200'), ('202608181200');

create table resources (
  id varchar(255) primary key,
  created_time timestamptz not null default now(), updated_time timestamptz not null default now(),
  deleted_time timestamptz, kind varchar(100) not null, name varchar(100) not null,
    href varchar(500),
  created_by varchar(255) not null, updated_by varchar(255) not null, deleted_by varchar(255),
  owner_id varchar(255), owner_kind varchar(100), owner_href varchar(500),
  spec jsonb not null, generation integer not null default 1, tenancy jsonb not null default '{}');
create unique index idx_resources_kind_name on resources (kind, name, tenancy)
  where owner_id is null and deleted_time is null;
create unique index idx_resources_kind_owner_name on resources (kind, owner_id, name)
  where owner_id is not null and deleted_time is null;

create table resource_conditions (
  resource_id varchar(255) references resources on delete cascade, type varchar(100),
  status varchar(10) not null, reason text, message text,
  observed_generation integer not null default 0, created_time timestamptz not null,
  last_updated_time timestamptz not null, last_transition_time timestamptz not null,
  primary key (resource_id, type));

create table resource_labels (
  resource_id varchar(255) references resources on delete cascade, key varchar(255),
  value varchar(255) not null, primary key (resource_id, key));

create table resource_references (
  source_id varchar(255) references resources on delete cascade, ref_type varchar(255),
  target_id varchar(255) references resources on delete restrict, target_kind varchar(100) not null,
  primary key (source_id, ref_type, target_id));

create table adapter_statuses (
  id varchar(255) primary key, created_time timestamptz not null, updated_time timestamptz not null,
  resource_type varchar(20) not null, resource_id varchar(255) not null,
    adapter varchar(255) not null,
  observed_generation integer not null, last_report_time timestamptz not null,
  conditions jsonb not null, data jsonb, metadata jsonb,
  unique (resource_type, resource_id, adapter));
