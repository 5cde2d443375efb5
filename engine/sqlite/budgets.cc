#include "engine/sqlite/budgets.h"

#include "engine/backend/budget_check.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace engine::sqlite::inline libhalo {
namespace {

constexpr char kNoteBatchSql[] =
    "insert into halo_budget_batches values (?1, ?2 + ?3)"
    " on conflict do update set expires_at = excluded.expires_at where expires_at <= ?2";
constexpr char kIncrementSql[] =
    "insert into halo_budget_buckets values (?1, ?2, ?3, ?4, ?5, ?6) on conflict do update set"
    " expires_at = max(expires_at, ?4), nano_usd = nano_usd + min(?5, ?7 - nano_usd),"
    " tokens = tokens + min(?6, ?7 - tokens)";
constexpr char kReadBucketsSql[] =
    "select key, nano_usd, tokens, start from halo_budget_buckets"
    " where budget = ? and key between ? and ? and start >= ? order by key, start";
constexpr char kReadReservationsSql[] =
    "select key, nano_usd, tokens from halo_budget_reservations"
    " where budget = ? and key between ? and ? and +expires_at > ?";
constexpr char kPruneBucketsSql[] =
    "delete from halo_budget_buckets where (budget, key, start) in"
    " (select budget, key, start from halo_budget_buckets where expires_at <= ? limit ?)";
constexpr char kPruneBatchesSql[] =
    "delete from halo_budget_batches where id in"
    " (select id from halo_budget_batches where expires_at <= ? limit ?)";
constexpr char kPruneReservationsSql[] =
    "delete from halo_budget_reservations where (budget, key, id) in"
    " (select budget, key, id from halo_budget_reservations where expires_at <= ? limit ?)";

class SqliteBudgets final : public Budgets {
 public:
  SqliteBudgets(Database& database, const Clock& clock) : database_(database), clock_(clock) {}

  absl::StatusOr<Timestamp> Now(Deadline /*deadline*/) override { return clock_.Now(); }

  absl::StatusOr<bool> Add(BudgetBatch batch, Deadline deadline) override {
    RETURN_IF_ERROR(PrepareBudgetBatch(batch));
    bool is_new = false;
    const auto add = [&](Connection& writer) {
      RETURN_IF_ERROR(
          writer.Run(kNoteBatchSql, {batch.id, clock_.Now().micros, kBudgetBatchMemoryMicros}));
      is_new = GUARD("sqlite.batch-once", sqlite3_changes(writer.handle()) == 1);
      return is_new ? Apply(writer, batch) : absl::OkStatus();
    };
    RETURN_IF_ERROR(database_.Write(add, deadline));
    return is_new;
  }

  absl::StatusOr<std::vector<BudgetCounters>> Read(const std::vector<BudgetRange>& ranges,
                                                   Deadline /*deadline*/) override {
    std::vector<BudgetCounters> found;
    RETURN_IF_ERROR(
        database_.Read([&](Connection& reader) { return Find(reader, ranges, found); }));
    return found;
  }

  absl::StatusOr<std::vector<std::size_t>> Reserve(const BudgetReservation& reservation,
                                                   Deadline deadline) override {
    RETURN_IF_ERROR(CheckReservation(reservation));
    std::vector<std::size_t> refusing;
    const auto reserve = [&](Connection& writer) {
      std::vector<BudgetCounters> found;
      RETURN_IF_ERROR(Find(writer, reservation.counters, found));
      refusing = RefusingCounters(reservation, std::move(found));
      return refusing.empty() ? Hold(writer, reservation) : absl::OkStatus();
    };
    RETURN_IF_ERROR(database_.Write(reserve, deadline));
    return refusing;
  }

  absl::StatusOr<std::vector<BudgetBucket>> List(Deadline /*deadline*/) override {
    std::vector<BudgetBucket> all;
    const auto take = [&all](ResultRow& row) {
      all.push_back({std::string(row.Bytes(0)), std::string(row.Bytes(1)), Timestamp{row.Number(2)},
                     Timestamp{row.Number(3)}, Spend{row.Number(4), row.Number(5)}});
    };
    RETURN_IF_ERROR(database_.Read([&](Connection& reader) {
      return reader.Run("select * from halo_budget_buckets order by budget, key, start", {}, take);
    }));
    return all;
  }

  absl::StatusOr<int> Prune(int limit, Deadline deadline) override {
    int removed = 0;
    for (const char* sql : {kPruneBucketsSql, kPruneBatchesSql, kPruneReservationsSql}) {
      ASSIGN_OR_RETURN(const int rows,
                       database_.Change(sql, {clock_.Now().micros, limit}, deadline));
      removed += rows;
    }
    return removed;
  }

  absl::StatusOr<int> Remove(const std::string& key, Deadline deadline) override {
    int removed = 0;
    const auto remove = [&](Connection& writer) {
      for (const char* sql : {"delete from halo_budget_buckets where key = ?",
                              "delete from halo_budget_reservations where key = ?"}) {
        RETURN_IF_ERROR(writer.Run(sql, {key}));
        removed += sqlite3_changes(writer.handle());
      }
      return absl::OkStatus();
    };
    RETURN_IF_ERROR(database_.Write(remove, deadline));
    return removed;
  }

 private:
  static absl::Status Apply(Connection& writer, const BudgetBatch& batch) {
    for (const BudgetBucket& more : batch.increments) {
      RETURN_IF_ERROR(writer.Run(kIncrementSql,
                                 {more.budget, more.key, more.start.micros, more.expires_at.micros,
                                  more.spent.nano_usd, more.spent.tokens, kMaxSpend}));
    }
    for (const std::string& id : batch.settled) {
      RETURN_IF_ERROR(writer.Run("delete from halo_budget_reservations where id = ?", {id}));
    }
    return absl::OkStatus();
  }

  static absl::Status Hold(Connection& writer, const BudgetReservation& reservation) {
    for (const BudgetRange& counter : reservation.counters) {
      RETURN_IF_ERROR(
          writer.Run("insert into halo_budget_reservations values (?, ?, ?, ?, ?, ?)",
                     {reservation.id, counter.budget, counter.key, reservation.expires_at.micros,
                      reservation.amount.nano_usd, reservation.amount.tokens}));
    }
    return absl::OkStatus();
  }

  absl::Status Find(Connection& reader, const std::vector<BudgetRange>& ranges,
                    std::vector<BudgetCounters>& found) const {
    const auto take_bucket = [&found](ResultRow& row) {
      found.back()[std::string(row.Bytes(0))].buckets.emplace_back(
          Timestamp{row.Number(3)}, Spend{row.Number(1), row.Number(2)});
    };
    const auto take_reservation = [&found](ResultRow& row) {
      BudgetCounter& counter = found.back()[std::string(row.Bytes(0))];
      counter.reserved += {row.Number(1), row.Number(2)};
      ++counter.reservations;
    };
    for (const BudgetRange& range : ranges) {
      found.emplace_back();
      RETURN_IF_ERROR(reader.Run(kReadBucketsSql,
                                 {range.budget, range.key, LastKeyOf(range), range.from.micros},
                                 take_bucket));
      RETURN_IF_ERROR(reader.Run(kReadReservationsSql,
                                 {range.budget, range.key, LastKeyOf(range), clock_.Now().micros},
                                 take_reservation));
    }
    return absl::OkStatus();
  }

  Database& database_;
  const Clock& clock_;
};

}  // namespace

std::unique_ptr<Budgets> MakeBudgets(Database& database, const Clock& clock) {
  return std::make_unique<SqliteBudgets>(database, clock);
}

}  // namespace engine::sqlite::inline libhalo
