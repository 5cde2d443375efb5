// Each write is one round trip.

#include "engine/postgres/journal/budgets.h"

#include <set>

#include <absl/strings/str_format.h>

#include "engine/backend/budget_check.h"
#include "engine/base/reason.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/journal/journal.h"
#include "engine/postgres/pool/incarnation.h"

namespace engine::postgres::inline libhalo {
namespace {

const Statement kBudgetClockSql{"", "select statement_timestamp()"};

// This locks the batch's id, then the buckets in the given order, and waits for no reservation, so
// it cannot deadlock. A duplicate also locks the id's row. Its commit therefore waits for the
// synchronous standby, and does not acknowledge a first attempt that a failover can still lose.
const Statement kAddBatchSql{"", R"sql(with fresh as (
  insert into halo_budget_batches as b
  values ($1::bytea, statement_timestamp() + $2::int8 * interval '1 microsecond')
  on conflict (id) do update set expires_at = excluded.expires_at
  where b.expires_at <= statement_timestamp() returning 1),
counted as (
  insert into halo_budget_buckets as b
  select * from unnest($3::bytea[], $4::bytea[], $5::timestamptz[], $6::timestamptz[], $7::int8[],
                       $8::int8[])
  where exists (table fresh)
  on conflict (budget, key, start) do update set
    expires_at = greatest(b.expires_at, excluded.expires_at),
    nano_usd = b.nano_usd + least(excluded.nano_usd, 9223372036854775807 - b.nano_usd),
    tokens = b.tokens + least(excluded.tokens, 9223372036854775807 - b.tokens)),
settled as (
  delete from halo_budget_reservations where ctid = any(array(
    select ctid from halo_budget_reservations
    where id = any($9::bytea[]) and exists (table fresh) for update skip locked)))
select exists (table fresh))sql"};

// A counter has one row with its packed buckets, and one with the sum of its reservations.
constexpr std::size_t kPackedBucketBytes = 24;
const Statement kReadCountersSql{"", R"sql(select r.n - 1, c.*
from unnest($1::bytea[], $2::bytea[], $3::timestamptz[], $4::bytea[])
  with ordinality r(budget, first_key, since, last_key, n),
lateral (
  select key, string_agg(timestamptz_send(start) || int8send(nano_usd) || int8send(tokens), ''),
    0::int8, 0::int8, 0::int8
  from halo_budget_buckets
  where budget = r.budget and key between r.first_key and r.last_key and start >= r.since
  group by key
  union all
  select key, '', least(sum(nano_usd), 9223372036854775807)::int8,
    least(sum(tokens), 9223372036854775807)::int8, count(*)
  from halo_budget_reservations
  where budget = r.budget and key between r.first_key and r.last_key
    and expires_at > statement_timestamp()
  group by key) c)sql"};

// The first key is "budg" in ASCII. Counters share the locks, because the server has room for few.
constexpr int kCounterLocks = 64;
const Statement kLockCountersSql{
    "", "select pg_advisory_xact_lock(1651860583, n) from unnest($1::int4[]) n"};

// This is the rule of RefusingCounters. It needs no lock against batches: its snapshot has either a
// reservation or the usage that settled it.
const Statement kReserveSql{"", R"sql(with wanted as (
  select * from unnest($1::bytea[], $2::bytea[], $3::timestamptz[], $4::int8[], $5::int8[])
    with ordinality r(budget, key, since, max_usd, max_tokens, n)),
refusing as (
  select r.n - 1 from wanted r, lateral (
    select sum(nano_usd) as nano_usd, sum(tokens) as tokens, sum(held) as held from (
      select nano_usd, tokens, 1 as held from halo_budget_reservations
      where budget = r.budget and key = r.key and expires_at > statement_timestamp()
      union all
      select nano_usd, tokens, 0 from halo_budget_buckets
      where budget = r.budget and key = r.key and start >= r.since
      union all
      select greatest($8::int8, 1), greatest($9::int8, 1), 1) parts) total
  where total.nano_usd > nullif(r.max_usd, 0) or total.tokens > nullif(r.max_tokens, 0)
    or total.held > $10::int8),
reserved as (
  insert into halo_budget_reservations
  select $6::bytea, budget, key, $7::timestamptz, $8::int8, $9::int8 from wanted
  where not exists (table refusing))
table refusing)sql"};

const Statement kListBucketsSql{"",
                                "select budget, key, start, expires_at, nano_usd, tokens"
                                " from halo_budget_buckets order by budget, key, start"};

Statement PruneBudgetSql(const char* table, const char* index_condition = "true") {
  return {"", absl::StrFormat("delete from %1$s where ctid = any(array(select ctid from %1$s"
                              " where expires_at <= statement_timestamp() and %2$s"
                              " limit $1::int8 for update skip locked)) returning 1",
                              table, index_condition)};
}

// Like the pruning, it waits for no row, so it cannot deadlock with a batch.
Statement RemoveBudgetKeySql(const char* table) {
  return {"", absl::StrFormat("delete from %1$s where ctid = any(array(select ctid from %1$s"
                              " where key = $1::bytea for update skip locked)) returning 1",
                              table)};
}

// Returns one value of each row as an array.
template <class Item, class Get>
ArrayParam BudgetColumn(const std::vector<Item>& rows, Get get) {
  using Type = std::decay_t<std::invoke_result_t<Get, const Item&>>;
  constexpr bool kIsTime = std::is_same_v<Type, Timestamp>;
  constexpr bool kIsNumber = std::is_integral_v<Type>;
  ArrayParam array(kIsTime ? kTimestamptzOid : kIsNumber ? kInt8Oid : kByteaOid, rows.size());
  for (const Item& row : rows) {
    if constexpr (kIsTime) {
      array.AddTimestamp(std::invoke(get, row));
    } else if constexpr (kIsNumber) {
      array.AddInt64(std::invoke(get, row));
    } else {
      array.AddBytes(std::invoke(get, row));
    }
  }
  return array;
}

Params BudgetRangeParams(const std::vector<BudgetRange>& ranges) {
  return Params()
      .Array(BudgetColumn(ranges, &BudgetRange::budget))
      .Array(BudgetColumn(ranges, &BudgetRange::key))
      .Array(BudgetColumn(ranges, &BudgetRange::from));
}

Step LockCounters(const std::vector<BudgetRange>& counters) {
  std::set<int> locks;
  for (const BudgetRange& counter : counters) {
    locks.insert(static_cast<unsigned char>(Sha256Of(counter.key)[0]) % kCounterLocks);
  }
  ArrayParam ascending(kInt4Oid, locks.size());
  for (const int lock : locks) {
    ascending.AddInt32(lock);
  }
  return {kLockCountersSql, Params().Array(std::move(ascending))};
}

class PostgresBudgets final : public Budgets {
 public:
  PostgresBudgets(const Statements& statements, Pool& pool, Lives& lives, Duration request_timeout)
      : statements_(statements), pool_(pool), lives_(lives), timeout_(request_timeout) {}

  absl::StatusOr<Timestamp> Now(Deadline deadline) override {
    ASSIGN_OR_RETURN(const Result row, Ask({kBudgetClockSql, {}}, deadline));
    return row.Time(0, 0);
  }

  absl::StatusOr<bool> Add(BudgetBatch batch, Deadline deadline) override {
    RETURN_IF_ERROR(PrepareBudgetBatch(batch));
    const auto& rows = batch.increments;
    Params params;
    params.Text(batch.id)
        .Int64(kBudgetBatchMemoryMicros)
        .Array(BudgetColumn(rows, &BudgetBucket::budget))
        .Array(BudgetColumn(rows, &BudgetBucket::key))
        .Array(BudgetColumn(rows, &BudgetBucket::start))
        .Array(BudgetColumn(rows, &BudgetBucket::expires_at))
        .Array(BudgetColumn(rows, [](const BudgetBucket& row) { return row.spent.nano_usd; }))
        .Array(BudgetColumn(rows, [](const BudgetBucket& row) { return row.spent.tokens; }))
        .Array(BudgetColumn(batch.settled, std::identity()));
    ASSIGN_OR_RETURN(const auto results, Write({{kAddBatchSql, std::move(params)}}, deadline));
    return results[0].Bool(0, 0);
  }

  absl::StatusOr<std::vector<BudgetCounters>> Read(const std::vector<BudgetRange>& ranges,
                                                   Deadline deadline) override {
    const Step read{kReadCountersSql,
                    BudgetRangeParams(ranges).Array(BudgetColumn(ranges, LastKeyOf))};
    ASSIGN_OR_RETURN(const Result rows, Ask(read, deadline));
    std::vector<BudgetCounters> found(ranges.size());
    for (int row = 0; row < rows.rows(); ++row) {
      BudgetCounter& counter = found[rows.Int64(row, 0)][std::string(rows.Bytes(row, 1))];
      for (auto rest = rows.Bytes(row, 2); !rest.empty(); rest.remove_prefix(kPackedBucketBytes)) {
        counter.buckets.emplace_back(WireTimestamp(rest.data()),
                                     Spend{WireInt64(&rest[8]), WireInt64(&rest[16])});
      }
      std::ranges::sort(counter.buckets, {}, &std::pair<Timestamp, Spend>::first);
      counter.reserved += {rows.Int64(row, 3), rows.Int64(row, 4)};
      counter.reservations += rows.Int64(row, 5);
    }
    return found;
  }

  absl::StatusOr<std::vector<std::size_t>> Reserve(const BudgetReservation& reservation,
                                                   Deadline deadline) override {
    RETURN_IF_ERROR(CheckReservation(reservation));
    const auto& rows = reservation.counters;
    Params params = BudgetRangeParams(rows);
    params.Array(BudgetColumn(rows, [](const BudgetRange& row) { return row.limit.nano_usd; }))
        .Array(BudgetColumn(rows, [](const BudgetRange& row) { return row.limit.tokens; }))
        .Text(reservation.id)
        .Time(reservation.expires_at)
        .Int64(reservation.amount.nano_usd)
        .Int64(reservation.amount.tokens)
        .Int64(reservation.max_open);
    ASSIGN_OR_RETURN(const auto results,
                     Write({LockCounters(rows), {kReserveSql, std::move(params)}}, deadline));
    std::vector<std::size_t> refusing(results[1].rows());
    for (int row = 0; row < results[1].rows(); ++row) {
      refusing[row] = results[1].Int64(row, 0);
    }
    return refusing;
  }

  absl::StatusOr<std::vector<BudgetBucket>> List(Deadline deadline) override {
    ASSIGN_OR_RETURN(const Result rows, Ask({kListBucketsSql, {}}, deadline));
    std::vector<BudgetBucket> all(rows.rows());
    for (int row = 0; row < rows.rows(); ++row) {
      all[row] = {std::string(rows.Bytes(row, 0)), std::string(rows.Bytes(row, 1)),
                  rows.Time(row, 2), rows.Time(row, 3),
                  Spend{rows.Int64(row, 4), rows.Int64(row, 5)}};
    }
    return all;
  }

  absl::StatusOr<int> Prune(int limit, Deadline deadline) override {
    const Params most = Params().Int64(limit);
    ASSIGN_OR_RETURN(const auto results,
                     Write({{PruneBudgetSql("halo_budget_buckets"), most},
                            {PruneBudgetSql("halo_budget_batches"), most},
                            {PruneBudgetSql("halo_budget_reservations", "tokens >= 0"), most}},
                           deadline));
    return results[0].rows() + results[1].rows() + results[2].rows();
  }

  absl::StatusOr<int> Remove(const std::string& key, Deadline deadline) override {
    const Params name = Params().Text(key);
    ASSIGN_OR_RETURN(const auto results,
                     Write({{RemoveBudgetKeySql("halo_budget_buckets"), name},
                            {RemoveBudgetKeySql("halo_budget_reservations"), name}},
                           deadline));
    return results[0].rows() + results[1].rows();
  }

 private:
  // Also shortens `deadline` to the request timeout.
  absl::StatusOr<Pool::Lease> Acquire(Deadline& deadline, Lane lane = Lane::kShared) {
    deadline = deadline.EarlierOf(Deadline::After(timeout_));
    return pool_.Acquire(lane, deadline);
  }

  absl::StatusOr<Result> Ask(const Step& step, Deadline deadline) {
    ASSIGN_OR_RETURN(const Pool::Lease lease, Acquire(deadline));
    return AskPresent({*lease, statements_, lives_, deadline}, step);
  }

  absl::StatusOr<std::vector<Result>> Write(std::vector<Step> steps, Deadline deadline) {
    ASSIGN_OR_RETURN(const Pool::Lease lease, Acquire(deadline, Lane::kWrite));
    auto results =
        WritePresent({*lease, statements_, lives_, deadline}, std::move(steps), timeout_);
    if (ReasonOf(results.status()) == Reason::kLockBusy) {
      lease->CountTimeout();
    }
    return results;
  }

  const Statements& statements_;
  Pool& pool_;
  Lives& lives_;
  const Duration timeout_;
};

}  // namespace

std::unique_ptr<Budgets> MakeBudgets(const Statements& statements, Pool& pool, Lives& lives,
                                     Duration request_timeout) {
  return std::make_unique<PostgresBudgets>(statements, pool, lives, request_timeout);
}

}  // namespace engine::postgres::inline libhalo
