#include "engine/postgres/journal/leases.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <utility>

#include "engine/backend/timed_holder.h"
#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/pool/incarnation.h"

namespace engine::postgres::inline libhalo {
namespace {

constexpr Duration kReleaseLockTimeout = std::chrono::seconds(2);

enum LeaseColumn { kLeaseToken, kLeaseExpiry, kLeaseNow, kLeaseOrdinal };
enum JudgeColumn { kJudgeOrdinal, kJudgeKnown, kJudgeTerm, kJudgeLive };

// `written` has the terms that were taken or extended, and `rows` is the result of `lease_read`.
std::vector<LeaseAnswer> LeaseAnswersOf(LeaseCall call, const std::vector<Fence>& terms,
                                        const Result& written, const Result& rows) {
  std::map<std::string_view, std::uint64_t> tokens;
  for (int row = 0; row < written.rows(); ++row) {
    tokens[written.Bytes(row, 0)] = static_cast<std::uint64_t>(written.Int64(row, 1));
  }
  std::vector<LeaseAnswer> answers(terms.size());
  for (int row = 0; call != LeaseCall::kRelease && row < rows.rows(); ++row) {
    const auto at = static_cast<std::size_t>(rows.Int64(row, kLeaseOrdinal) - 1);
    const auto token = tokens.find(terms[at].lease);
    LeaseAnswer& answer = answers[at];
    answer.held =
        token != tokens.end() && (call == LeaseCall::kAcquire || token->second == terms[at].token);
    answer.now = rows.Time(row, kLeaseNow);
    if (!rows.IsNull(row, kLeaseToken)) {
      answer.token = static_cast<std::uint64_t>(rows.Int64(row, kLeaseToken));
      answer.expires_at = rows.Time(row, kLeaseExpiry);
    }
  }
  return answers;
}

// Clients must not delay the heartbeat or the renewals of Halo's own leases.
Lane LaneOfHolder(const std::string& holder) {
  return TimeToLiveOf(holder) ? Lane::kWrite : Lane::kLease;
}

// Several terms wait only briefly, because the row of one would keep all others waiting.
Duration LockTimeoutOf(LeaseCall call, std::size_t terms, Duration ttl) {
  const Duration of_one = call == LeaseCall::kRelease ? kReleaseLockTimeout : ttl / 6;
  return terms == 1 ? of_one : of_one / 5;
}

}  // namespace

absl::StatusOr<PostgresLeases::Answers> PostgresLeases::CallTogether(
    LeaseCall call, const std::vector<Fence>& terms, Duration ttl, Deadline deadline) {
  RETURN_IF_ERROR(call == LeaseCall::kRelease ? absl::OkStatus() : CheckTimeToLive(ttl));
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(LaneOfHolder(terms[0].holder), deadline));
  const Step read{statements_.lease_read, FenceJudgeParams(terms)};
  const Params write = Params(read.params).Micros(call == LeaseCall::kRelease ? Duration() : ttl);
  std::vector<Step> steps;
  if (call == LeaseCall::kAcquire) {
    ASSIGN_OR_RETURN(const EpochStatements* epochs, statements_.EpochsFor(*lease, deadline));
    steps.push_back({epochs->note, {}});
    steps.push_back({epochs->lease_acquire, write});
  } else {
    steps.push_back(GUARD("postgres.renew-lock", false)
                        ? read
                        : Step{statements_.fence_lock, FenceLockParams(terms)});
    steps.push_back({statements_.lease_renew, write});
  }
  steps.push_back(read);
  ASSIGN_OR_RETURN(const std::vector<Result> results,
                   WritePresent({*lease, statements_, lives_, deadline}, std::move(steps),
                                LockTimeoutOf(call, terms.size(), ttl)));
  return LeaseAnswersOf(call, terms, results[1], results[2]);
}

absl::StatusOr<std::set<std::string>> PostgresLeases::FindLocked(const std::vector<Fence>& terms,
                                                                 Deadline deadline) {
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(LaneOfHolder(terms[0].holder), deadline));
  ASSIGN_OR_RETURN(
      const std::vector<Result> results,
      WritePresent({*lease, statements_, lives_, deadline},
                   {{statements_.locked_leases, FenceLockParams(terms)}}, kReleaseLockTimeout));
  std::set<std::string> names;
  for (int row = 0; row < results[0].rows(); ++row) {
    names.emplace(results[0].Bytes(row, 0));
  }
  return names;
}

std::vector<absl::StatusOr<LeaseAnswer>> PostgresLeases::CallForAll(LeaseCall call,
                                                                    std::span<const Fence> terms,
                                                                    Duration ttl,
                                                                    Deadline deadline) {
  std::vector<absl::StatusOr<LeaseAnswer>> answers(terms.size());
  std::vector<std::size_t> open;
  for (std::size_t i = 0; i < terms.size(); ++i) {
    if (const absl::Status valid = CheckLease(terms[i].lease, terms[i].holder); valid.ok()) {
      open.push_back(i);
    } else {
      answers[i] = valid;
    }
  }
  // All transactions lock their leases in this order, so that none waits for another in a circle.
  std::ranges::sort(open, {}, [&](std::size_t i) { return std::string_view(terms[i].lease); });
  for (bool is_first = true; !open.empty(); is_first = false) {
    std::vector<Fence> asked;
    std::ranges::transform(open, std::back_inserter(asked),
                           [&](std::size_t i) { return terms[i]; });
    const absl::StatusOr<Answers> together = CallTogether(call, asked, ttl, deadline);
    for (std::size_t at = 0; at < open.size(); ++at) {
      answers[open[at]] =
          together.ok() ? absl::StatusOr<LeaseAnswer>((*together)[at]) : together.status();
    }
    if (!is_first || open.size() == 1 || ReasonOf(together.status()) != Reason::kLockBusy) {
      break;
    }
    const absl::StatusOr<std::set<std::string>> locked = FindLocked(asked, deadline);
    std::erase_if(open,
                  [&](std::size_t i) { return !locked.ok() || locked->contains(terms[i].lease); });
  }
  return answers;
}

absl::StatusOr<LeaseAnswer> PostgresLeases::Acquire(const std::string& name,
                                                    const std::string& holder, Duration ttl,
                                                    Deadline deadline) {
  const Fence term{name, holder, 0};
  return CallForAll(LeaseCall::kAcquire, {&term, 1}, ttl, deadline)[0];
}

absl::StatusOr<LeaseAnswer> PostgresLeases::Renew(const Fence& term, Duration ttl,
                                                  Deadline deadline) {
  return CallForAll(LeaseCall::kRenew, {&term, 1}, ttl, deadline)[0];
}

absl::Status PostgresLeases::Release(const Fence& term, Deadline deadline) {
  return CallForAll(LeaseCall::kRelease, {&term, 1}, {}, deadline)[0].status();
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
