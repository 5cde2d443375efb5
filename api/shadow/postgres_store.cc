// Each call is one round trip. A transaction locks existing jobs before it locks a budget, and it
// locks only one budget, so workers cannot deadlock.

#include "api/shadow/postgres_store.h"

#include <limits>

#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"

namespace api::shadow {
namespace {

using engine::Deadline;
using engine::SqlQuery;

constexpr engine::Duration kShadowTimeout = std::chrono::seconds(30);

// A job whose last heartbeat is this old is abandoned.
const std::string kAbandonedAtSql = "statement_timestamp() - interval '15 seconds'";

const std::string kShadowTotalsSql =
    "select coalesce(max(spent), 0), coalesce(max(reserved), 0), pg_is_in_recovery()"
    " from halo_shadow_budgets where scope = $1::text";

const std::string kAddScopeSql =
    "insert into halo_shadow_budgets (scope) values ($1::text) on conflict do nothing";

const std::string kReserveJobSql = R"sql(with booked as (
  update halo_shadow_budgets set reserved = reserved + $4::int8
  where scope = $2::text and spent + reserved + $4::int8 <= $8::int8 returning 1)
insert into halo_shadow_jobs
select $1::text, $2::text, $3::text, $4::int8, $5::text, $6::bytea, $7::text, clock_timestamp()
from booked returning 1)sql";

const std::string kWithdrawJobsSql = R"sql(with gone as (
  delete from halo_shadow_jobs where id = any($1::text[]) and not started and lost_at is null
  returning reserved)
update halo_shadow_budgets set reserved = reserved - (select sum(reserved) from gone)
where scope = $2::text and exists (table gone))sql";

const std::string kStartJobSql = R"sql(update halo_shadow_jobs
set started = true, payload = '', heartbeat_at = statement_timestamp()
where id = $1::text and worker = $2::text and lost_at is null returning 1)sql";

const std::string kAddPairSql = R"sql(insert into halo_shadow_pairs
values ($1::text, $2::timestamptz, $3::bytea) on conflict do nothing)sql";

const std::string kSettleJobSql = R"sql(with job as (
  delete from halo_shadow_jobs where id = $1::text
  returning scope, lost_at, case when lost_at is null then reserved else 0 end as held,
    case when lost_at is null then 0 else reserved end as paid)
update halo_shadow_budgets b
set reserved = reserved - held, spent = least(greatest(spent - paid, 0) + $2::int8, $3::int8)
from job where b.scope = job.scope returning lost_at is null)sql";

const std::string kRenewJobsSql = R"sql(update halo_shadow_jobs
set heartbeat_at = statement_timestamp() where id = any(array(
  select id from halo_shadow_jobs
  where id = any($1::text[]) and worker = $2::text and lost_at is null
  for update skip locked)))sql";

const std::string kHandOverSql = "update halo_shadow_jobs set heartbeat_at = " + kAbandonedAtSql +
                                 " where worker = $1::text and lost_at is null";

const std::string kAdoptJobSql = R"sql(update halo_shadow_jobs
set worker = $1::text, heartbeat_at = statement_timestamp() where id = (
  select id from halo_shadow_jobs
  where lost_at is null and not started and scope = $2::text and key_id = $3::text
    and heartbeat_at <= )sql" + kAbandonedAtSql +
                                 R"sql( limit 1 for update skip locked)
returning id, experiment, reserved, payload)sql";

// Any worker charges a job after 15 minutes, because its scope may have no workers left.
const std::string kChargeLostSql = R"sql(with job as (
  update halo_shadow_jobs set lost_at = statement_timestamp(), payload = '' where id = (
    select id from halo_shadow_jobs where lost_at is null and
      case when $1::text <> '' then id = $1::text and worker = $2::text
      when started and scope = $3::text then heartbeat_at <= )sql" +
                                   kAbandonedAtSql + R"sql(
      else heartbeat_at <= statement_timestamp() - interval '15 minutes' end
    limit 1 for update skip locked)
  returning *, case when started then reserved else 0 end as charge)
update halo_shadow_budgets b
set reserved = b.reserved - job.reserved, spent = least(spent + charge, $4::int8)
from job where b.scope = job.scope returning id, experiment, charge, payload)sql";

const std::string kPrunePairsSql = R"sql(delete from halo_shadow_pairs where id = any(array(
  select id from halo_shadow_pairs where at < $1::timestamptz order by at, id limit 200))
returning 1)sql";

// A lost job stays for at least a day, because its worker may still settle it.
const std::string kPruneLostSql = R"sql(delete from halo_shadow_jobs
where lost_at < least($1::timestamptz, statement_timestamp() - interval '1 day'))sql";

const std::string kShadowClockSql = "select statement_timestamp()";
const std::string kLoadShadowClockSql = "select value from halo_kv where key = 'clock/shadow'";
const std::string kSaveShadowClockSql = R"sql(insert into halo_kv (key, value)
values ('clock/shadow', $1::bytea) on conflict (key) do update set value = excluded.value)sql";

const std::string kPairPageSql = R"sql(select at, id, pair from (
  select *, sum(octet_length(pair)) over (order by at, id rows unbounded preceding) as bytes
  from halo_shadow_pairs where (at, id) > ($1::timestamptz, $2::text)
  order by at, id limit 500) page
where bytes - octet_length(pair) < 4194304 order by at, id)sql";

class PostgresShadowStore final : public ShadowStore {
 public:
  PostgresShadowStore(std::unique_ptr<engine::SqlPool> database, std::string scope,
                      std::string key_id)
      : database_(std::move(database)), scope_(std::move(scope)), key_id_(std::move(key_id)) {}

  absl::StatusOr<ShadowTotals> Totals(Deadline deadline) override {
    ASSIGN_OR_RETURN(const auto row,
                     database_->ReadFromPrimary({kShadowTotalsSql, {scope_}}, deadline));
    return ShadowTotals{row->Int64(0, 0), row->Int64(0, 1)};
  }

  absl::StatusOr<bool> Reserve(const ShadowJob& job, std::int64_t cap, Deadline deadline) override {
    const SqlQuery reserve{
        kReserveJobSql,
        {job.id, scope_, job.experiment, job.reserved, key_id_, job.payload, worker_, cap}};
    const auto added = database_->Write({{kAddScopeSql, {scope_}}, reserve}, deadline);
    if (!GUARD("postgres.shadow-withdraw", added.ok())) {
      engine::MutexLock lock(mutex_);
      if (refused_.size() < kMaxRefused) {
        refused_.push_back(job.id);
      }
    }
    RETURN_IF_ERROR(added.status());
    return (*added)->rows() == 1;
  }

  absl::StatusOr<bool> Start(const std::string& id, Deadline deadline) override {
    const SqlQuery start{kStartJobSql, {id, worker_}};
    ASSIGN_OR_RETURN(const auto rows, database_->Write({start}, deadline));
    return GUARD("postgres.shadow-holder", rows->rows() == 1);
  }

  absl::StatusOr<Settlement> Settle(const ShadowPair& pair, Deadline deadline) override {
    const SqlQuery add{kAddPairSql, {pair.id, pair.time, pair.row}};
    const SqlQuery pay{kSettleJobSql, {pair.id, pair.cost, kMaxShadowAmount}};
    ASSIGN_OR_RETURN(const auto rows, database_->Write({add, pay}, deadline));
    return rows->rows() == 1 && rows->Bool(0, 0) ? Settlement::kCharged
                                                 : Settlement::kAlreadyCharged;
  }

  absl::Status Heartbeat(const std::vector<std::string>& ids, Deadline deadline) override {
    return WithdrawRefusedAnd({kRenewJobsSql, {ids, worker_}}, deadline);
  }

  absl::Status HandOver(Deadline deadline) override {
    return WithdrawRefusedAnd({kHandOverSql, {worker_}}, deadline);
  }

  MaybeJob Adopt(Deadline deadline) override {
    return TakeJob({kAdoptJobSql, {worker_, scope_, key_id_}}, deadline);
  }

  MaybeJob ChargeLost(const std::string& id, Deadline deadline) override {
    return TakeJob({kChargeLostSql, {id, worker_, scope_, kMaxShadowAmount}}, deadline);
  }

  absl::StatusOr<std::int64_t> Prune(engine::Timestamp before) override {
    for (std::int64_t removed = 0;;) {
      ASSIGN_OR_RETURN(const auto rows,
                       database_->Write({{kPruneLostSql, {before}}, {kPrunePairsSql, {before}}},
                                        Deadline::After(kShadowTimeout)));
      if (rows->rows() == 0) {
        return removed;
      }
      removed += rows->rows();
    }
  }

  absl::StatusOr<engine::Timestamp> Now(Deadline deadline) override {
    ASSIGN_OR_RETURN(const auto row, database_->Read({kShadowClockSql}, deadline));
    return row->Time(0, 0);
  }

  absl::StatusOr<std::string> LoadClockCheckpoint(Deadline deadline) override {
    ASSIGN_OR_RETURN(const auto row, database_->Read({kLoadShadowClockSql}, deadline));
    return row->rows() == 0 ? std::string() : std::string(row->Bytes(0, 0));
  }

  absl::Status SaveClockCheckpoint(const std::string& text, Deadline deadline) override {
    return database_->Write({{kSaveShadowClockSql, {text}}}, deadline).status();
  }

 private:
  // Only the first failures of an outage can have reached the database.
  static constexpr std::size_t kMaxRefused = 1000;

  // A reservation that failed may have committed all the same. Its sender was refused, so the job
  // must be gone before another worker adopts it.
  absl::Status WithdrawRefusedAnd(const SqlQuery& query, Deadline deadline) {
    std::vector<std::string> ids;
    {
      engine::MutexLock lock(mutex_);
      ids.swap(refused_);
    }
    const auto done = database_->WriteUrgent({query, {kWithdrawJobsSql, {ids, scope_}}}, deadline);
    if (!done.ok()) {
      engine::MutexLock lock(mutex_);
      refused_.insert(refused_.begin(), ids.begin(), ids.end());
      refused_.resize(std::min(refused_.size(), kMaxRefused));
    }
    return done.status();
  }

  MaybeJob TakeJob(const SqlQuery& query, Deadline deadline) {
    ASSIGN_OR_RETURN(const auto rows, database_->WriteUrgent({query}, deadline));
    if (rows->rows() == 0) {
      return std::nullopt;
    }
    return ShadowJob{std::string(rows->Bytes(0, 0)), std::string(rows->Bytes(0, 1)),
                     rows->Int64(0, 2), std::string(rows->Bytes(0, 3))};
  }

  const std::unique_ptr<engine::SqlPool> database_;
  const std::string scope_;
  const std::string key_id_;
  const std::string worker_ = engine::ToHex(engine::SystemRandom().NextU64());
  engine::Mutex mutex_;
  std::vector<std::string> refused_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

absl::StatusOr<std::unique_ptr<ShadowStore>> OpenPostgresStore(
    std::unique_ptr<engine::SqlPool> database, const std::string& scope,
    const std::string& key_id) {
  // A role without rights fails now, not at its first job.
  RETURN_IF_ERROR(
      database->Read({kShadowTotalsSql, {scope}}, Deadline::After(kShadowTimeout)).status());
  return std::make_unique<PostgresShadowStore>(std::move(database), scope, key_id);
}

absl::Status ExportPairs(engine::SqlPool& database,
                         const std::function<absl::Status(std::string_view row)>& take) {
  // The time stays in Postgres' binary form, an int8 whose lowest value is -infinity.
  SqlQuery next{kPairPageSql, {std::numeric_limits<std::int64_t>::min(), std::string()}};
  while (true) {
    ASSIGN_OR_RETURN(const auto page, database.Read(next, Deadline::After(kShadowTimeout)));
    if (page->rows() == 0) {
      return absl::OkStatus();
    }
    for (int row = 0; row < page->rows(); ++row) {
      RETURN_IF_ERROR(take(page->Bytes(row, 2)));
    }
    const int last = page->rows() - 1;
    next.parameters = {page->Int64(last, 0), std::string(page->Bytes(last, 1))};
  }
}

}  // namespace api::shadow
