// Each call is one round trip. A transaction locks existing jobs before it locks a budget, and it
// locks only one budget, so workers cannot deadlock.

#include "engine/postgres/shadow.h"

#include <limits>

#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/journal.h"
#include "engine/postgres/schema.h"
#include "engine/postgres/session.h"
#include "engine/postgres/write.h"

namespace engine::postgres {
namespace {

constexpr Duration kShadowTimeout = std::chrono::seconds(30);

// A job whose last heartbeat is this old is abandoned.
const std::string kAbandonedAtSql = "statement_timestamp() - interval '15 seconds'";

const Statement kShadowTotalsSql{
    "",
    "select coalesce(max(spent), 0), coalesce(max(reserved), 0), pg_is_in_recovery()"
    " from halo_shadow_budgets where scope = $1::text"};

const Statement kAddScopeSql{
    "", "insert into halo_shadow_budgets (scope) values ($1::text) on conflict do nothing"};

const Statement kReserveJobSql{"", R"sql(with booked as (
  update halo_shadow_budgets set reserved = reserved + $4::int8
  where scope = $2::text and spent + reserved + $4::int8 <= $8::int8 returning 1)
insert into halo_shadow_jobs
select $1::text, $2::text, $3::text, $4::int8, $5::text, $6::bytea, $7::text, clock_timestamp()
from booked returning 1)sql"};

const Statement kWithdrawJobsSql{"", R"sql(with gone as (
  delete from halo_shadow_jobs where id = any($1::text[]) and not started and lost_at is null
  returning reserved)
update halo_shadow_budgets set reserved = reserved - (select sum(reserved) from gone)
where scope = $2::text and exists (table gone))sql"};

const Statement kStartJobSql{"", R"sql(update halo_shadow_jobs
set started = true, payload = '', heartbeat_at = statement_timestamp()
where id = $1::text and worker = $2::text and lost_at is null returning 1)sql"};

const Statement kAddPairSql{"", R"sql(insert into halo_shadow_pairs
values ($1::text, $2::timestamptz, $3::bytea) on conflict do nothing)sql"};

const Statement kSettleJobSql{"", R"sql(with job as (
  delete from halo_shadow_jobs where id = $1::text
  returning scope, lost_at, case when lost_at is null then reserved else 0 end as held,
    case when lost_at is null then 0 else reserved end as paid)
update halo_shadow_budgets b
set reserved = reserved - held, spent = least(greatest(spent - paid, 0) + $2::int8, $3::int8)
from job where b.scope = job.scope returning lost_at is null)sql"};

const Statement kRenewJobsSql{"", R"sql(update halo_shadow_jobs
set heartbeat_at = statement_timestamp() where id = any(array(
  select id from halo_shadow_jobs
  where id = any($1::text[]) and worker = $2::text and lost_at is null
  for update skip locked)))sql"};

const Statement kHandOverSql{"", "update halo_shadow_jobs set heartbeat_at = " + kAbandonedAtSql +
                                     " where worker = $1::text and lost_at is null"};

const Statement kAdoptJobSql{"", R"sql(update halo_shadow_jobs
set worker = $1::text, heartbeat_at = statement_timestamp() where id = (
  select id from halo_shadow_jobs
  where lost_at is null and not started and scope = $2::text and key_id = $3::text
    and heartbeat_at <= )sql" + kAbandonedAtSql +
                                     R"sql( limit 1 for update skip locked)
returning id, experiment, reserved, payload)sql"};

// Any worker charges a job after 15 minutes, because its scope may have no workers left.
const Statement kChargeLostSql{"", R"sql(with job as (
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
from job where b.scope = job.scope returning id, experiment, charge, payload)sql"};

const Statement kPrunePairsSql{"", R"sql(delete from halo_shadow_pairs where id = any(array(
  select id from halo_shadow_pairs where at < $1::timestamptz order by at, id limit 200))
returning 1)sql"};

// A lost job stays for at least a day, because its worker may still settle it.
const Statement kPruneLostSql{"", R"sql(delete from halo_shadow_jobs
where lost_at < least($1::timestamptz, statement_timestamp() - interval '1 day'))sql"};

const Statement kShadowClockSql{"", "select statement_timestamp()"};
const Statement kLoadShadowClockSql{"", "select value from halo_kv where key = 'clock/shadow'"};
const Statement kSaveShadowClockSql{"", R"sql(insert into halo_kv (key, value)
values ('clock/shadow', $1::bytea) on conflict (key) do update set value = excluded.value)sql"};

const Statement kPairPageSql{"", R"sql(select at, id, pair from (
  select *, sum(octet_length(pair)) over (order by at, id rows unbounded preceding) as bytes
  from halo_shadow_pairs where (at, id) > ($1::timestamptz, $2::text)
  order by at, id limit 500) page
where bytes - octet_length(pair) < 4194304 order by at, id)sql"};

Params JobIdParams(const std::vector<std::string>& ids) {
  ArrayParam array(kTextOid, ids.size());
  for (const std::string& id : ids) {
    array.AddBytes(id);
  }
  return Params().Array(std::move(array));
}

struct ShadowDatabase {
  ShadowDatabase(const Options& options, const Connector& connector, const std::string& schema)
      : statements(schema), pool(options, [this, connector](Lane, Deadline deadline) {
          return connector.Connect(statements, deadline);
        }) {}

  absl::StatusOr<Result> Ask(const Step& step,
                             Deadline deadline = Deadline::After(kShadowTimeout)) {
    ASSIGN_OR_RETURN(const Pool::Lease lease, pool.Acquire(Lane::kShared, deadline));
    return AskOn(*lease, statements, step, deadline);
  }

  // Returns the result of the last step.
  absl::StatusOr<Result> Write(const std::vector<Step>& steps, Deadline deadline,
                               Lane lane = Lane::kWrite) {
    ASSIGN_OR_RETURN(const Pool::Lease lease, pool.Acquire(lane, deadline));
    ASSIGN_OR_RETURN(auto results, WriteOn(*lease, statements, steps, kShadowTimeout, deadline));
    return std::move(results.back());
  }

  const Statements statements;
  Pool pool;
};

absl::StatusOr<std::unique_ptr<ShadowDatabase>> OpenShadowDatabase(Options options) {
  options.stats = std::make_shared<Stats>();
  ASSIGN_OR_RETURN(auto servers,
                   ParseAddress(options.url, options.insecure_tls, options.application_name));
  const Connector connector(std::move(servers), options.pooler, options, options.read_url);
  ASSIGN_OR_RETURN(const auto connection, connector.ConnectPatiently(options));
  std::optional<std::string> schema;
  RETURN_IF_ERROR(connection->WithPqxx([&](pqxx::nontransaction& work) -> absl::Status {
    ASSIGN_OR_RETURN(schema, FindSchema(work));
    if (!schema || Exec(work, "select pg_catalog.to_regclass($1)",
                        work.quote_name(*schema) + ".halo_shadow_pairs")[0][0]
                       .is_null()) {
      return absl::FailedPreconditionError(
          "the database has no tables for halo-shadow; run `halo-server migrate` or serve with "
          "--auto-migrate");
    }
    return absl::OkStatus();
  }));
  return std::make_unique<ShadowDatabase>(options, connector, *schema);
}

class PostgresShadowStore final : public ShadowStore {
 public:
  PostgresShadowStore(std::unique_ptr<ShadowDatabase> database, std::string scope,
                      std::string key_id)
      : database_(std::move(database)), scope_(std::move(scope)), key_id_(std::move(key_id)) {}

  absl::StatusOr<ShadowTotals> Totals(Deadline deadline) override {
    ASSIGN_OR_RETURN(const Pool::Lease lease, database_->pool.Acquire(Lane::kReady, deadline));
    const Step read{kShadowTotalsSql, Params().Text(scope_)};
    ASSIGN_OR_RETURN(const Result row, AskOn(*lease, database_->statements, read, deadline));
    if (row.Bool(0, 2)) {
      return lease->CloseOnError(absl::UnavailableError("the database is a standby"));
    }
    return ShadowTotals{row.Int64(0, 0), row.Int64(0, 1)};
  }

  absl::StatusOr<bool> Reserve(const ShadowJob& job, std::int64_t cap, Deadline deadline) override {
    Params params;
    params.Text(job.id).Text(scope_).Text(job.experiment).Int64(job.reserved).Text(key_id_);
    params.Text(job.payload).Text(worker_);
    params.Int64(GUARD("postgres.shadow-cap", false) ? kMaxShadowAmount : cap);
    const auto added = database_->Write(
        {{kAddScopeSql, Params().Text(scope_)}, {kReserveJobSql, std::move(params)}}, deadline);
    if (!GUARD("postgres.shadow-withdraw", added.ok())) {
      MutexLock lock(mutex_);
      if (refused_.size() < kMaxRefused) {
        refused_.push_back(job.id);
      }
    }
    RETURN_IF_ERROR(added.status());
    return added->rows() == 1;
  }

  absl::StatusOr<bool> Start(const std::string& id, Deadline deadline) override {
    const Step start{kStartJobSql, Params().Text(id).Text(worker_)};
    ASSIGN_OR_RETURN(const Result rows, database_->Write({start}, deadline));
    return GUARD("postgres.shadow-holder", rows.rows() == 1);
  }

  absl::StatusOr<Settlement> Settle(const ShadowPair& pair, Deadline deadline) override {
    const Step add{kAddPairSql, Params().Text(pair.id).Time(pair.time).Text(pair.row)};
    const Step pay{kSettleJobSql, Params().Text(pair.id).Int64(pair.cost).Int64(kMaxShadowAmount)};
    ASSIGN_OR_RETURN(const Result rows, database_->Write({add, pay}, deadline));
    return rows.rows() == 1 && rows.Bool(0, 0) ? Settlement::kCharged : Settlement::kAlreadyCharged;
  }

  absl::Status Heartbeat(const std::vector<std::string>& ids, Deadline deadline) override {
    return WithdrawRefusedAnd({kRenewJobsSql, JobIdParams(ids).Text(worker_)}, deadline);
  }

  absl::Status HandOver(Deadline deadline) override {
    return WithdrawRefusedAnd({kHandOverSql, Params().Text(worker_)}, deadline);
  }

  MaybeJob Adopt(Deadline deadline) override {
    return TakeJob({kAdoptJobSql, Params().Text(worker_).Text(scope_).Text(key_id_)}, deadline);
  }

  MaybeJob ChargeLost(const std::string& id, Deadline deadline) override {
    return TakeJob(
        {kChargeLostSql, Params().Text(id).Text(worker_).Text(scope_).Int64(kMaxShadowAmount)},
        deadline);
  }

  absl::StatusOr<std::int64_t> Prune(Timestamp before) override {
    const Params cutoff = Params().Time(before);
    for (std::int64_t removed = 0;;) {
      ASSIGN_OR_RETURN(const Result rows,
                       database_->Write({{kPruneLostSql, cutoff}, {kPrunePairsSql, cutoff}},
                                        Deadline::After(kShadowTimeout)));
      if (rows.rows() == 0) {
        return removed;
      }
      removed += rows.rows();
    }
  }

  absl::StatusOr<Timestamp> Now(Deadline deadline) override {
    ASSIGN_OR_RETURN(const Result row, database_->Ask({kShadowClockSql, {}}, deadline));
    return row.Time(0, 0);
  }

  absl::StatusOr<std::string> LoadClockCheckpoint(Deadline deadline) override {
    ASSIGN_OR_RETURN(const Result row, database_->Ask({kLoadShadowClockSql, {}}, deadline));
    return row.rows() == 0 ? std::string() : std::string(row.Bytes(0, 0));
  }

  absl::Status SaveClockCheckpoint(const std::string& text, Deadline deadline) override {
    return database_->Write({{kSaveShadowClockSql, Params().Text(text)}}, deadline).status();
  }

 private:
  // Only the first failures of an outage can have reached the database.
  static constexpr std::size_t kMaxRefused = 1000;

  // A reservation that failed may have committed all the same. Its sender was refused, so the job
  // must be gone before another worker adopts it.
  absl::Status WithdrawRefusedAnd(const Step& step, Deadline deadline) {
    std::vector<std::string> ids;
    {
      MutexLock lock(mutex_);
      ids.swap(refused_);
    }
    const auto done = database_->Write({step, {kWithdrawJobsSql, JobIdParams(ids).Text(scope_)}},
                                       deadline, Lane::kLease);
    if (!done.ok()) {
      MutexLock lock(mutex_);
      refused_.insert(refused_.begin(), ids.begin(), ids.end());
      refused_.resize(std::min(refused_.size(), kMaxRefused));
    }
    return done.status();
  }

  MaybeJob TakeJob(const Step& step, Deadline deadline) {
    ASSIGN_OR_RETURN(const Result rows, database_->Write({step}, deadline, Lane::kLease));
    if (rows.rows() == 0) {
      return std::nullopt;
    }
    return ShadowJob{std::string(rows.Bytes(0, 0)), std::string(rows.Bytes(0, 1)), rows.Int64(0, 2),
                     std::string(rows.Bytes(0, 3))};
  }

  const std::unique_ptr<ShadowDatabase> database_;
  const std::string scope_;
  const std::string key_id_;
  const std::string worker_ = ToHex(SystemRandom().NextU64());
  Mutex mutex_;
  std::vector<std::string> refused_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

absl::StatusOr<std::unique_ptr<ShadowStore>> OpenShadowStore(const Options& options,
                                                             const std::string& scope,
                                                             const std::string& key_id) {
  ASSIGN_OR_RETURN(auto database, OpenShadowDatabase(options));
  // A role without rights fails now, not at its first job.
  RETURN_IF_ERROR(database->Ask({kShadowTotalsSql, Params().Text(scope)}).status());
  return std::make_unique<PostgresShadowStore>(std::move(database), scope, key_id);
}

absl::Status ExportShadowPairs(const Options& options,
                               const std::function<absl::Status(std::string_view row)>& take) {
  ASSIGN_OR_RETURN(const auto database, OpenShadowDatabase(options));
  Params after = Params().Int64(std::numeric_limits<std::int64_t>::min()).Text("");  // -infinity
  while (true) {
    ASSIGN_OR_RETURN(const Result page, database->Ask({kPairPageSql, after}));
    if (page.rows() == 0) {
      return absl::OkStatus();
    }
    for (int row = 0; row < page.rows(); ++row) {
      RETURN_IF_ERROR(take(page.Bytes(row, 2)));
    }
    const int last = page.rows() - 1;
    after = Params().Int64(page.Int64(last, 0)).Text(std::string(page.Bytes(last, 1)));
  }
}

}  // namespace engine::postgres
