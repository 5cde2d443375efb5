-- The counters of the gateways' budgets.
--
-- It may run again over its own objects, which `pg_restore --clean` of an older dump leaves behind.
--
-- Needs: a binary of schema 2 or newer.
-- Locks: none on existing tables.
-- min-binary-schema: 2

create table if not exists halo_budget_buckets (
  budget bytea not null,
  key bytea not null,
  start timestamptz not null,
  expires_at timestamptz not null,
  nano_usd bigint not null,
  tokens bigint not null,
  constraint halo_budget_buckets_pkey primary key (budget, key, start),
  constraint halo_budget_buckets_amounts check (nano_usd >= 0 and tokens >= 0)
)
-- One batch may update every row of a page. With room for that, updates stay on their page and add
-- nothing to the indexes.
with (fillfactor = 45);
create index if not exists halo_budget_buckets_expiry on halo_budget_buckets (expires_at);
comment on table halo_budget_buckets is 'What each counter spent in each span of time.';
comment on column halo_budget_buckets.budget is 'The name of the budget in the policy.';
comment on column halo_budget_buckets.key is 'user:ID, group:NAME, ring:NAME or org.';
comment on column halo_budget_buckets.start is 'The start of the span.';
comment on column halo_budget_buckets.expires_at is 'The row may be pruned from then on.';
comment on column halo_budget_buckets.nano_usd is 'Billionths of a dollar spent.';
comment on column halo_budget_buckets.tokens is 'Tokens spent.';

create table if not exists halo_budget_batches (
  id bytea not null,
  expires_at timestamptz not null,
  constraint halo_budget_batches_pkey primary key (id)
);
create index if not exists halo_budget_batches_expiry on halo_budget_batches (expires_at);
comment on table halo_budget_batches is 'The batches of usage that were counted in the last hour.';
comment on column halo_budget_batches.id is 'The id that the gateway chose.';
comment on column halo_budget_batches.expires_at is 'The id counts as new from then on.';

create table if not exists halo_budget_reservations (
  id bytea not null,
  budget bytea not null,
  key bytea not null,
  expires_at timestamptz not null,
  nano_usd bigint not null,
  tokens bigint not null,
  constraint halo_budget_reservations_pkey primary key (budget, key, id),
  constraint halo_budget_reservations_amounts check (nano_usd >= 0 and tokens >= 0)
);
create index if not exists halo_budget_reservations_id on halo_budget_reservations (id);
-- The condition holds for every row. Only pruning states it, so that no plan reads one counter by
-- walking all live reservations.
create index if not exists halo_budget_reservations_expiry on halo_budget_reservations (expires_at)
  where tokens >= 0;
comment on table halo_budget_reservations is 'What running calls may still spend, by counter.';
comment on column halo_budget_reservations.id is 'The id of the reservation.';
comment on column halo_budget_reservations.budget is 'As in halo_budget_buckets.';
comment on column halo_budget_reservations.key is 'As in halo_budget_buckets.';
comment on column halo_budget_reservations.expires_at is 'The reservation lapses then.';
comment on column halo_budget_reservations.nano_usd is 'Billionths of a dollar reserved.';
comment on column halo_budget_reservations.tokens is 'Tokens reserved.';
