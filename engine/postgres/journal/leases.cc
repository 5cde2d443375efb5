#include "engine/postgres/journal/leases.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "engine/backend/timed_holder.h"
#include "engine/base/guard.h"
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

std::set<std::string_view> LeaseNamesIn(const Result& rows) {
  std::set<std::string_view> names;
  for (int row = 0; row < rows.rows(); ++row) {
    names.insert(rows.Bytes(row, 0));
  }
  return names;
}

// Clients must not delay the heartbeat or the renewals of Halo's own leases.
Lane LaneOfHolder(const std::string& holder) {
  return TimeToLiveOf(holder) ? Lane::kWrite : Lane::kLease;
}

// Several terms wait only briefly, because the row of one would hold the answers of all back.
Duration LockTimeoutOf(LeaseCall call, std::size_t terms, Duration ttl) {
  const Duration of_one = call == LeaseCall::kRelease ? kReleaseLockTimeout : ttl / 6;
  return terms == 1 ? of_one : of_one / 5;
}

}  // namespace

// A writer can lock its fences in two steps, and holds the journal's lock meanwhile. So this
// transaction never waits for a row while it has another.
absl::StatusOr<PostgresLeases::Answers> PostgresLeases::CallTogether(const Together& call,
                                                                     Deadline deadline) {
  const auto& [kind, ttl, terms, waits_for_first, lock_timeout] = call;
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(LaneOfHolder(terms[0].holder), deadline));
  std::vector<Step> steps;
  const Statement* write = &statements_.lease_renew;
  if (kind == LeaseCall::kAcquire) {
    ASSIGN_OR_RETURN(const EpochStatements* epochs, statements_.EpochsFor(*lease, deadline));
    steps.push_back({epochs->note, {}});
    write = &epochs->lease_acquire;
  } else if (GUARD_AGAINST("postgres.renew-lock", waits_for_first)) {
    steps.push_back({statements_.fence_lock, FenceLockParams({terms[0]})});
  }
  const bool is_alone = terms.size() == 1 && waits_for_first;
  const bool finds_locked = !is_alone && kind != LeaseCall::kAcquire;
  if (finds_locked) {
    steps.push_back({statements_.locked_leases, FenceLockParams(terms)});
  }
  steps.push_back({*write, FenceJudgeParams(terms).Micros(ttl).Bool(is_alone)});
  steps.push_back({statements_.lease_read, FenceJudgeParams(terms)});
  ASSIGN_OR_RETURN(
      const std::vector<Result> results,
      WritePresent({*lease, statements_, lives_, deadline}, std::move(steps), lock_timeout));
  const std::vector<LeaseAnswer> all =
      LeaseAnswersOf(kind, terms, results.end()[-2], results.back());
  const std::set<std::string_view> locked =
      finds_locked ? LeaseNamesIn(results.end()[-3]) : std::set<std::string_view>();
  Answers answers(terms.size());
  for (std::size_t i = 0; i < terms.size(); ++i) {
    if (all[i].held || !locked.contains(terms[i].lease)) {
      answers[i] = all[i];
    }
  }
  return answers;
}

std::vector<absl::StatusOr<LeaseAnswer>> PostgresLeases::CallForAll(LeaseCall call,
                                                                    std::span<const Fence> terms,
                                                                    Duration ttl,
                                                                    Deadline deadline) {
  const bool releases = call == LeaseCall::kRelease;
  std::vector<absl::StatusOr<LeaseAnswer>> answers(terms.size());
  std::vector<std::size_t> open;
  for (std::size_t i = 0; i < terms.size(); ++i) {
    absl::Status valid = CheckLease(terms[i].lease, terms[i].holder);
    valid.Update(releases ? absl::OkStatus() : CheckTimeToLive(ttl));
    if (valid.ok()) {
      open.push_back(i);
    } else {
      answers[i] = valid;
    }
  }
  // Two processes that insert the same new rows must do so in the same order.
  std::ranges::sort(open, {}, [&](std::size_t i) { return std::string_view(terms[i].lease); });
  Together next{.kind = call,
                .ttl = releases ? Duration::zero() : ttl,
                .waits_for_first = open.size() == 1,
                .lock_timeout = LockTimeoutOf(call, open.size(), ttl)};
  for (; !open.empty(); next.waits_for_first = true) {
    const std::vector<std::size_t> asked = std::exchange(open, {});
    next.terms.clear();
    for (const std::size_t i : asked) {
      next.terms.push_back(terms[i]);
    }
    const absl::StatusOr<Answers> together = CallTogether(next, deadline);
    for (std::size_t at = 0; at < asked.size(); ++at) {
      if (!together.ok()) {
        answers[asked[at]] = together.status();
      } else if (const std::optional<LeaseAnswer>& answer = (*together)[at]) {
        answers[asked[at]] = *answer;
      } else {
        open.push_back(asked[at]);
      }
    }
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
