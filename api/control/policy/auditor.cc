#include "api/control/policy/auditor.h"

#include <algorithm>
#include <utility>

#include "api/dispatch/commit.h"
#include "api/identity/secrets.h"
#include "engine/backend/key_value.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/write/fenced.h"
#include "projections/documents.h"

namespace api {
namespace {

constexpr char kPolicyAuditName[] = "policy-audit";  // Of the lease, and of the document's kind.
constexpr char kFirstPolicyKey[] = "policy-audit/first";
constexpr std::size_t kKeptPolicyChanges = 64;
constexpr std::chrono::seconds kPolicyAuditTimeout(2);
// A replica may come this much later to a policy that the others have already left again.
constexpr std::chrono::minutes kLongestPolicyLag(10);
// A replica that starts with an earlier policy has this long to get the newest one.
constexpr std::chrono::minutes kPolicyRevertPatience(2);
constexpr std::chrono::seconds kPolicyRevertPause(1);

}  // namespace

// The document: the digests that were recorded last, and the one that the cluster has come to.
class PolicyAuditor::History {
 public:
  explicit History(const projections::Documents& documents) {
    if (const projections::Document* stored = documents.Find(write_.id)) {
      const JsonValue body = ParseJson(stored->body).value.value_or(nullptr);
      write_.expected = stored->version;
      write_.body = stored->body;
      current_ = TextAt(body, "current");
      count_ = static_cast<std::int64_t>(NumberAt(body, "count"));
      recent_ = ListAt(body, "recent");
    }
  }

  const std::string& current() const { return current_; }
  std::int64_t count() const { return count_; }

  // Moves a replica on to `digest`. Returns the digest that it replaces, if that needs an entry.
  std::string Advance(Progress& progress, const std::string& digest, bool is_alone,
                      engine::Timestamp now) {
    Progress before = std::exchange(progress, {digest, count_});
    if (before.reached == 0 && !before.digest.empty()) {
      // The store's first policy is recorded only with its first change.
      if (count_ == 0) {
        Append(before, now);
      }
      before.reached = Find(before.digest, {}, {});
    }
    if (is_alone || before.digest.empty() || before.digest == digest) {
      const std::int64_t earlier = Find(digest, {}, {});
      if (digest != current_ && !is_alone && before.digest.empty() && earlier > 0) {
        progress = {digest, earlier, {}, engine::Deadline::After(kPolicyRevertPause)};
        progress.patience = engine::Deadline::After(kPolicyRevertPatience);
        return "";
      }
      return digest == current_ ? "" : Append(progress, now);
    }
    const auto lag = std::chrono::microseconds(kLongestPolicyLag).count();
    if (const std::int64_t ahead = Find(digest, before, {now.micros - lag});
        GUARD_AGAINST("policy.audited-once", ahead > 0)) {
      progress = {digest, ahead, before.recorded_early};
      current_ = before.recorded_early.contains(count_) ? digest : current_;
      return "";
    }
    if (digest == current_) {
      return "";
    }
    // A replica that has missed a change and its revert serves what the others serve.
    const bool is_behind = before.reached < count_ &&
                           (before.digest != current_ || before.recorded_early.contains(count_));
    Append(progress, now);
    if (is_behind) {
      // The others may have skipped this policy, so those that they recorded may still come.
      progress = {digest, before.reached, before.recorded_early};
      progress.recorded_early.insert(count_);
      std::erase_if(progress.recorded_early, [this](std::int64_t old) { return old < First(); });
    }
    return before.digest;
  }

  // Returns nothing if the document stays as it is.
  std::optional<projections::DocumentWrite> Change() const {
    const std::string body =
        CanonicalJson(JsonObject{{"count", count_}, {"current", current_}, {"recent", recent_}});
    return body == write_.body
               ? std::nullopt
               : std::optional(projections::DocumentWrite{write_.id, write_.expected, body});
  }

 private:
  std::int64_t First() const { return count_ - std::ssize(recent_) + 1; }

  // Returns the first number with `digest` that lies ahead of `progress` and `since`, or 0.
  std::int64_t Find(const std::string& digest, const Progress& progress,
                    engine::Timestamp since) const {
    std::int64_t number = First();
    for (const JsonValue& change : recent_) {
      if (number > progress.reached && !progress.recorded_early.contains(number) &&
          TextAt(change, "digest") == digest &&
          NumberAt(change, "at") >= static_cast<double>(since.micros)) {
        return number;
      }
      ++number;
    }
    return 0;
  }

  // Returns the digest that was current.
  std::string Append(Progress& progress, engine::Timestamp now) {
    if (recent_.size() >= kKeptPolicyChanges) {
      recent_.erase(recent_.begin());
    }
    recent_.push_back(JsonObject{{"digest", progress.digest}, {"at", now.micros}});
    progress.reached = ++count_;
    return std::exchange(current_, progress.digest);
  }

  projections::DocumentWrite write_{{kPolicyAuditName, "served"}, engine::kNoVersion, ""};
  std::string current_;
  std::int64_t count_ = 0;
  JsonArray recent_;
};

PolicyAuditor::PolicyAuditor(Store& store)
    : store_(store),
      holder_(engine::ToHex(RandomBytes(16))),
      thread_("policy-audit", [this] { Run(); }) {}

PolicyAuditor::~PolicyAuditor() {
  const engine::MutexLock lock(mutex_);
  is_stopping_ = true;
  changed_.SignalAll();
}

void PolicyAuditor::Note(const policy::Policy& policy) {
  const engine::MutexLock lock(mutex_);
  if (policy.digest == newest_.digest) {
    return;
  }
  newest_ = {policy.org, policy.digest};
  if (waiting_.size() >= kKeptPolicyChanges) {
    waiting_.pop_back();
  }
  waiting_.push_back(newest_);
  changed_.SignalAll();
}

void PolicyAuditor::AwaitAttempt() {
  const auto deadline = engine::Deadline::After(kPolicyAuditTimeout);
  const engine::MutexLock lock(mutex_);
  while (!waiting_.empty() && !has_failed_ && changed_.WaitUntil(mutex_, deadline)) {
  }
}

// Returns nothing once the auditor stops.
std::optional<PolicyAuditor::Served> PolicyAuditor::Next(engine::Duration pause) {
  const auto earliest = engine::Deadline::After(pause);
  const engine::MutexLock lock(mutex_);
  while (!is_stopping_ && changed_.WaitUntil(mutex_, earliest)) {
  }
  while (!is_stopping_ && waiting_.empty()) {
    if (!progress_.next_look) {
      changed_.Wait(mutex_);
    } else if (!changed_.WaitUntil(mutex_, *progress_.next_look) && waiting_.empty()) {
      waiting_.push_back(newest_);
    }
  }
  return is_stopping_ ? std::nullopt : std::optional(waiting_.front());
}

void PolicyAuditor::Run() {
  engine::Duration pause = {};
  while (const std::optional<Served> served = Next(pause)) {
    const absl::Status status = Record(*served);
    const engine::MutexLock lock(mutex_);
    if (status.ok()) {
      waiting_.pop_front();
      has_failed_ = false;
    } else if (!absl::IsAborted(status) && !std::exchange(has_failed_, true)) {
      engine::Log(engine::Severity::kWarning, "the policy's audit entry waits for the store",
                  {{"digest", served->digest}, {"error", engine::MessageOf(status)}});
    }
    pause = status.ok() ? engine::Duration()
                        : std::clamp<engine::Duration>(2 * pause, std::chrono::milliseconds(20),
                                                       std::chrono::seconds(1));
    changed_.SignalAll();
  }
}

// A start must not write to the journal, because only an empty one takes an import. So until the
// first change, a row outside it keeps the digest that the store began with.
absl::Status PolicyAuditor::FindStart(const std::string& digest, engine::Deadline deadline) {
  Progress recorded;
  const auto read = [&](const engine::DecideContext& context) -> absl::StatusOr<engine::Proposal> {
    ASSIGN_OR_RETURN(const auto* documents, engine::ImageIn<projections::Documents>(context.view));
    const History history(*documents);
    recorded = {history.current(), history.count()};
    return engine::Proposal();
  };
  RETURN_IF_ERROR(Commit(store_.committer(), read, deadline));
  if (recorded.digest == digest) {
    progress_ = recorded;
  } else if (recorded.reached == 0) {
    engine::KeyValue& rows = store_.engine().key_value();
    RETURN_IF_ERROR(rows.Add(kFirstPolicyKey, digest, std::nullopt, deadline).status());
    ASSIGN_OR_RETURN(const auto first, rows.Get(kFirstPolicyKey, deadline));
    progress_.digest =
        GUARD_AGAINST("policy.first-digest", first.has_value()) ? first->value : digest;
  }
  return absl::OkStatus();
}

absl::Status PolicyAuditor::Record(const Served& served) {
  const auto deadline = engine::Deadline::After(kPolicyAuditTimeout);
  if (progress_.digest.empty()) {
    RETURN_IF_ERROR(FindStart(served.digest, deadline));
    if (progress_.digest == served.digest) {
      return absl::OkStatus();
    }
  }
  // The others that it saw at its start may be servers that have stopped since.
  if (progress_.patience && !progress_.patience->HasPassed() && progress_.digest == served.digest &&
      store_.heartbeat().counters().speaking > 1) {
    progress_.next_look = engine::Deadline::After(kPolicyRevertPause);
    return absl::OkStatus();
  }
  store_.heartbeat().WaitForFirst(deadline);
  const bool is_alone = store_.heartbeat().counters().replicas == 1;
  engine::Leases& leases = store_.engine().leases();
  ASSIGN_OR_RETURN(const engine::LeaseAnswer lease,
                   leases.Acquire(kPolicyAuditName, holder_, 2 * kPolicyAuditTimeout, deadline));
  if (!lease.held) {
    return absl::AbortedError("another replica is recording a policy");
  }
  engine::FencedWriter writer(store_.committer(), {kPolicyAuditName, holder_, lease.token});
  Progress next;
  const auto decide = [&](const engine::DecideContext& context,
                          const engine::InTerm& term) -> absl::StatusOr<engine::Proposal> {
    ASSIGN_OR_RETURN(const auto* documents, engine::ImageIn<projections::Documents>(context.view));
    History history(*documents);
    next = progress_;
    const std::string from = history.Advance(next, served.digest, is_alone, context.now);
    const auto change = history.Change();
    if (!change) {
      return engine::Proposal();
    }
    ASSIGN_OR_RETURN(
        engine::Proposal proposal,
        ProposeDocument(term, schemas::kDocumentsStream, *documents, *change, context.footprint));
    if (GUARD("policy.audited", from.empty())) {
      return proposal;
    }
    proposal.audit = engine::AuditDraft{.actor = "halo-server",
                                        .action = "policy.change",
                                        .target = served.org,
                                        .details = {{"from", from}, {"to", served.digest}}};
    return proposal;
  };
  absl::Status status = writer.Write(decide, deadline).status;
  leases.Release(writer.fence(), engine::Deadline::After(kPolicyAuditTimeout / 2)).IgnoreError();
  if (status.ok()) {
    progress_ = std::move(next);
  }
  return status;
}

}  // namespace api
