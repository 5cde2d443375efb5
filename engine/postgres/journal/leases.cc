#include "engine/postgres/journal/leases.h"

#include <chrono>
#include <utility>

#include "engine/backend/timed_holder.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/pool/incarnation.h"

namespace engine::postgres::inline libhalo {
namespace {

constexpr Duration kReleaseLockTimeout = std::chrono::seconds(2);

enum LeaseColumn { kLeaseToken, kLeaseExpiry, kLeaseNow };
enum JudgeColumn { kJudgeOrdinal, kJudgeKnown, kJudgeTerm, kJudgeLive };

// `held`: of the statement that took or extended it. `row`: of `lease_read`.
LeaseAnswer AnswerOf(const Result& held, const Result& row) {
  LeaseAnswer answer{.held = held.rows() == 1, .token = 0, .expires_at = {}, .now = {}};
  answer.now = row.Time(0, kLeaseNow);
  if (!row.IsNull(0, kLeaseToken)) {
    answer.token = static_cast<std::uint64_t>(row.Int64(0, kLeaseToken));
    answer.expires_at = row.Time(0, kLeaseExpiry);
  }
  return answer;
}

// Clients must not delay the heartbeat or the renewals of Halo's own leases.
Lane LaneOfHolder(const std::string& holder) {
  return TimeToLiveOf(holder) ? Lane::kWrite : Lane::kLease;
}

Params TermParams(const Fence& term) {
  return Params().Text(term.lease).Text(term.holder).Int64(static_cast<std::int64_t>(term.token));
}

}  // namespace

absl::StatusOr<std::vector<Result>> PostgresLeases::Write(const Fence& term,
                                                          std::vector<Step> steps, Duration ttl,
                                                          Deadline deadline) {
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(LaneOfHolder(term.holder), deadline));
  return WritePresent({*lease, statements_, lives_, deadline}, std::move(steps), ttl / 6);
}

absl::StatusOr<LeaseAnswer> PostgresLeases::Acquire(const std::string& name,
                                                    const std::string& holder, Duration ttl,
                                                    Deadline deadline) {
  RETURN_IF_ERROR(CheckLease(name, holder));
  RETURN_IF_ERROR(CheckTimeToLive(ttl));
  Params acquire = Params().Text(name).Text(holder).Micros(ttl);
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(LaneOfHolder(holder), deadline));
  ASSIGN_OR_RETURN(const EpochStatements* epochs, statements_.EpochsFor(*lease, deadline));
  std::vector<Step> steps = {{epochs->note, {}},
                             {epochs->lease_acquire, std::move(acquire)},
                             {statements_.lease_read, Params().Text(name)}};
  ASSIGN_OR_RETURN(
      const std::vector<Result> results,
      WritePresent({*lease, statements_, lives_, deadline}, std::move(steps), ttl / 6));
  return AnswerOf(results[1], results[2]);
}

absl::StatusOr<LeaseAnswer> PostgresLeases::Renew(const Fence& term, Duration ttl,
                                                  Deadline deadline) {
  RETURN_IF_ERROR(CheckLease(term.lease, term.holder));
  RETURN_IF_ERROR(CheckTimeToLive(ttl));
  std::vector<Step> steps;
  if (GUARD("postgres.renew-lock", false)) {
    steps.push_back({statements_.lease_read, Params().Text(term.lease)});
  } else {
    steps.push_back({statements_.fence_lock, FenceLockParams({term})});
  }
  steps.push_back({statements_.lease_renew, TermParams(term).Micros(ttl)});
  steps.push_back({statements_.lease_read, Params().Text(term.lease)});
  ASSIGN_OR_RETURN(const std::vector<Result> results, Write(term, std::move(steps), ttl, deadline));
  return AnswerOf(results[1], results[2]);
}

absl::Status PostgresLeases::Release(const Fence& term, Deadline deadline) {
  RETURN_IF_ERROR(CheckLease(term.lease, term.holder));
  std::vector<Step> steps = {{statements_.fence_lock, FenceLockParams({term})},
                             {statements_.lease_release, TermParams(term)}};
  return Write(term, std::move(steps), kReleaseLockTimeout * 6, deadline).status();
}

Params FenceLockParams(const std::vector<Fence>& fences) {
  ArrayParam names(kTextOid, fences.size());
  for (const Fence& fence : fences) {
    names.AddBytes(fence.lease);
  }
  return Params().Array(std::move(names));
}

Params FenceJudgeParams(const std::vector<Fence>& fences) {
  ArrayParam names(kTextOid, fences.size());
  ArrayParam holders(kByteaOid, fences.size());
  ArrayParam tokens(kInt8Oid, fences.size());
  for (const Fence& fence : fences) {
    names.AddBytes(fence.lease);
    holders.AddBytes(fence.holder);
    tokens.AddInt64(static_cast<std::int64_t>(fence.token));
  }
  return Params().Array(std::move(names)).Array(std::move(holders)).Array(std::move(tokens));
}

std::vector<absl::Status> FencesOf(const std::vector<Fence>& fences, const Result& judged) {
  std::vector<absl::Status> statuses;
  statuses.reserve(fences.size());
  for (const Fence& fence : fences) {
    statuses.push_back(FencedError(fence, "there is no such lease"));
  }
  for (int row = 0; row < judged.rows(); ++row) {
    const auto at = static_cast<std::size_t>(judged.Int64(row, kJudgeOrdinal) - 1);
    if (!judged.Bool(row, kJudgeKnown)) {
      continue;
    }
    if (!GUARD("postgres.fence-term", judged.Bool(row, kJudgeTerm))) {
      statuses[at] = FencedError(fences[at], "another term has begun");
    } else if (!GUARD("postgres.fence-live", judged.Bool(row, kJudgeLive))) {
      statuses[at] = FencedError(fences[at], "the term has expired");
    } else {
      statuses[at] = absl::OkStatus();
    }
  }
  return statuses;
}

}  // namespace engine::postgres::inline libhalo
