-- The tables of Halos' server, with the columns that an import reads or a test fills.
create table halo_schema_migrations (version int primary key, name text, min_binary int);
insert into halo_schema_migrations select i, 'step ' || i, 1 from generate_series(1, 4) i;

create table halo_journal (id bigserial primary key, stream text, rkey text, body bytea);
create table halo_audit (seq bigint primary key, entry bytea);
create table halo_audit_head as select true id, 0::bigint seq, ''::text hash;
create table halo_docs (kind text, name text, body bytea, primary key (kind, name));
create table halo_reports (rkey text primary key, report bytea, updated_at timestamptz);
create table halo_budget_buckets (budget text, rkey text, bucket bigint, usd float8, tokens bigint);
create table halo_revocations (
  kind text, rkey text, epoch bigint, expires_at timestamptz, record bytea);
create table halo_service_tokens (
  id text primary key, hash bytea, expires_at timestamptz, revoked boolean, record bytea);

create table halo_budget_batches (batch text);
create table halo_kv (ns text, rkey text);
create table halo_leases (name text);
create table halo_report_history (rkey text);
create table halo_request_pending (dedupe text);
create table halo_shadow_budget (scope text);
create table halo_shadow_pairs (id text);
create table halo_shadow_reservations (id text);
