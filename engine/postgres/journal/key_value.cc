#include "engine/postgres/journal/key_value.h"

#include <chrono>
#include <utility>

#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/pool/incarnation.h"

namespace engine::postgres::inline libhalo {
namespace {

// Rows are locked for a moment only; whoever holds one longer is in trouble.
constexpr Duration kLockTimeout = std::chrono::seconds(5);

// The statements take zero for no expiry.
constexpr Duration kNoExpiry = Duration::zero();

Params RowParams(const std::string& key, const std::string& value, TimeToLive ttl) {
  return Params().Text(key).Text(value).Micros(ttl.value_or(kNoExpiry));
}

std::optional<Entry> EntryOf(const Result& result) {
  if (result.rows() == 0) {
    return std::nullopt;
  }
  return Entry{std::string(result.Bytes(0, 0)), result.Int64(0, 1)};
}

}  // namespace

absl::StatusOr<std::vector<Result>> PostgresKeyValue::Run(std::vector<Step> steps,
                                                          Deadline deadline) {
  const Deadline bounded = deadline.EarlierOf(Deadline::After(request_timeout_));
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kWrite, bounded));
  absl::StatusOr<std::vector<Result>> results =
      WritePresent({*lease, statements_, lives_, bounded}, std::move(steps), kLockTimeout);
  if (ReasonOf(results.status()) == Reason::kLockBusy) {
    lease->CountTimeout();
  }
  return results;
}

absl::StatusOr<Result> PostgresKeyValue::Write(const Statement& statement, Params params,
                                               Deadline deadline) {
  ASSIGN_OR_RETURN(std::vector<Result> results, Run({{statement, std::move(params)}}, deadline));
  return std::move(results[0]);
}

absl::StatusOr<Result> PostgresKeyValue::WriteLocked(const Statement& statement,
                                                     const std::string& key, Params params,
                                                     Deadline deadline) {
  if (GUARD("postgres.key-value-lock", false)) {
    return Write(statement, std::move(params), deadline);
  }
  const Step lock{statements_.kv_lock, Params().Text(key)};
  ASSIGN_OR_RETURN(std::vector<Result> results,
                   Run({lock, {statement, std::move(params)}}, deadline));
  return std::move(results[1]);
}

absl::Status PostgresKeyValue::Put(const std::string& key, const std::string& value, TimeToLive ttl,
                                   Deadline deadline) {
  RETURN_IF_ERROR(CheckRow(key, value, ttl));
  return Write(statements_.kv_put, RowParams(key, value, ttl), deadline).status();
}

absl::StatusOr<bool> PostgresKeyValue::Add(const std::string& key, const std::string& value,
                                           TimeToLive ttl, Deadline deadline) {
  RETURN_IF_ERROR(CheckRow(key, value, ttl));
  ASSIGN_OR_RETURN(const Result result,
                   Write(statements_.kv_add, RowParams(key, value, ttl), deadline));
  return result.rows() == 1;
}

absl::StatusOr<std::optional<Entry>> PostgresKeyValue::Get(const std::string& key,
                                                           Deadline deadline) {
  RETURN_IF_ERROR(CheckKey(key));
  const Deadline bounded = deadline.EarlierOf(Deadline::After(request_timeout_));
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kShared, bounded));
  ASSIGN_OR_RETURN(const Result result, AskPresent({*lease, statements_, lives_, bounded},
                                                   {statements_.kv_get, Params().Text(key)}));
  return EntryOf(result);
}

absl::StatusOr<std::optional<Entry>> PostgresKeyValue::Take(const std::string& key,
                                                            Deadline deadline) {
  RETURN_IF_ERROR(CheckKey(key));
  ASSIGN_OR_RETURN(const Result result,
                   WriteLocked(statements_.kv_take, key, Params().Text(key), deadline));
  return EntryOf(result);
}

absl::Status PostgresKeyValue::Delete(const std::string& key, Deadline deadline) {
  RETURN_IF_ERROR(CheckKey(key));
  // The row may be missing only because of a delete that no standby has.
  std::vector<Step> steps = {{statements_.kv_delete, Params().Text(key)}};
  if (!GUARD("postgres.delete-awaits-standby", false)) {
    steps.push_back({statements_.await_standby, {}});
  }
  return Run(std::move(steps), deadline).status();
}

absl::StatusOr<bool> PostgresKeyValue::Unlock(const std::string& key, const std::string& owner,
                                              Deadline deadline) {
  RETURN_IF_ERROR(CheckKey(key));
  Params params = Params().Text(key).Text(owner);
  ASSIGN_OR_RETURN(const Result result,
                   WriteLocked(statements_.kv_unlock, key, std::move(params), deadline));
  return result.rows() == 1 && result.Bool(0, 0);
}

absl::StatusOr<std::int64_t> PostgresKeyValue::Raise(const std::string& key, std::int64_t number,
                                                     TimeToLive ttl, Deadline deadline) {
  RETURN_IF_ERROR(CheckRow(key, "", ttl));
  Params params = Params().Text(key).Int64(number).Micros(ttl.value_or(kNoExpiry));
  ASSIGN_OR_RETURN(const Result result, Write(statements_.kv_raise, std::move(params), deadline));
  return result.Int64(0, 0);
}

absl::StatusOr<int> PostgresKeyValue::Count(const std::string& key, Duration window, int limit,
                                            Deadline deadline) {
  RETURN_IF_ERROR(CheckCount(key, window, limit));
  Params params = Params().Text(key).Micros(window).Int32(limit);
  ASSIGN_OR_RETURN(const Result result, Write(statements_.kv_count, std::move(params), deadline));
  return result.rows() == 0 ? limit + 1 : result.Int32(0, 0);
}

absl::StatusOr<int> PostgresKeyValue::Sweep(int limit, Deadline deadline) {
  Params params = Params().Int64(limit);
  ASSIGN_OR_RETURN(const Result result, Write(statements_.kv_sweep, std::move(params), deadline));
  return static_cast<int>(result.Int64(0, 0));
}

}  // namespace engine::postgres::inline libhalo
