-- The budgets, jobs and pairs of halo-shadow. halo-server does not use these tables.
--
-- It may run again over its own objects, which `pg_restore --clean` of an older dump leaves behind.
--
-- Needs: a binary of schema 2 or newer.
-- Locks: none on existing tables.
-- min-binary-schema: 2

create table if not exists halo_shadow_budgets (
  scope text not null,
  spent bigint not null default 0,
  reserved bigint not null default 0,
  constraint halo_shadow_budgets_pkey primary key (scope),
  constraint halo_shadow_budgets_amounts check (spent >= 0 and reserved >= 0)
);
comment on table halo_shadow_budgets is 'The budget that all workers of a scope share.';
comment on column halo_shadow_budgets.scope is 'The value of --budget-scope.';
comment on column halo_shadow_budgets.spent is 'Billionths of a dollar charged.';
comment on column halo_shadow_budgets.reserved is 'Billionths of a dollar that open jobs hold.';

create table if not exists halo_shadow_jobs (
  id text not null,
  scope text not null,
  experiment text not null,
  reserved bigint not null,
  key_id text not null,
  payload bytea not null,
  worker text not null,
  heartbeat_at timestamptz not null,
  started boolean not null default false,
  lost_at timestamptz,
  constraint halo_shadow_jobs_pkey primary key (id)
);
create index if not exists halo_shadow_jobs_lost on halo_shadow_jobs (lost_at);
comment on table halo_shadow_jobs is 'The accepted jobs that have no pair: open or lost.';
comment on column halo_shadow_jobs.id is 'The id of the reservation, and later of the pair.';
comment on column halo_shadow_jobs.scope is 'The budget that pays for the job.';
comment on column halo_shadow_jobs.experiment is 'The name of the experiment.';
comment on column halo_shadow_jobs.reserved is 'Billionths of a dollar reserved.';
comment on column halo_shadow_jobs.key_id is 'The key that seals the payload; empty without one.';
comment on column halo_shadow_jobs.payload is 'The job; empty once it is started or lost.';
comment on column halo_shadow_jobs.worker is 'The process that holds the job.';
comment on column halo_shadow_jobs.heartbeat_at is 'When that process last renewed its hold.';
comment on column halo_shadow_jobs.started is 'Whether the upstreams may have been called.';
comment on column halo_shadow_jobs.lost_at is 'When the job was charged without a pair.';

create table if not exists halo_shadow_pairs (
  id text collate "C" not null,
  at timestamptz not null,
  pair bytea not null,
  constraint halo_shadow_pairs_pkey primary key (id)
);
create index if not exists halo_shadow_pairs_order on halo_shadow_pairs (at, id);
comment on table halo_shadow_pairs is 'Mirrored requests with the responses of both sides.';
comment on column halo_shadow_pairs.id is 'The id of the job.';
comment on column halo_shadow_pairs.at is 'When both sides had answered.';
comment on column halo_shadow_pairs.pair is 'One line of JSON; sealed if the worker has a key.';
