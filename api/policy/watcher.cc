#include "api/policy/watcher.h"

#include <list>
#include <utility>

#include "api/policy/directory.h"
#include "api/policy/file_events.h"
#include "api/policy/load.h"
#include "api/policy/teams.h"
#include "api/policy/unenforced.h"
#include "api/policy/workloads.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/mutex.h"
#include "engine/base/status_message.h"
#include "engine/base/thread.h"

namespace api::policy {

// Changes are numbered as they are noticed. A request waits until a load has covered the newest
// change that it saw. One thread loads; a second releases the waiters, even if the first hangs.
class Watcher::Loop {
 public:
  Loop(std::string directory, WatcherOptions options)
      : directory_(std::move(directory)), options_(std::move(options)) {
    loader_ = engine::Thread("policy-load", [this] { RunLoader(); });
    releaser_ = engine::Thread("policy-wait", [this] { RunReleaser(); });
    const auto deadline = engine::Deadline::After(options_.max_wait);
    const engine::MutexLock lock(mutex_);
    while (covered_ == 0 && wake_.WaitUntil(mutex_, deadline)) {
    }
    is_overdue_ = covered_ == 0;
  }

  ~Loop() {
    const engine::MutexLock lock(mutex_);
    is_stopping_ = true;
    wake_.SignalAll();
  }

  Current Get() const {
    const engine::MutexLock lock(mutex_);
    Current current;
    current.good = good_;
    current.is_stale = good_ != nullptr && (is_refused_ || is_overdue_);
    current.is_configured = true;
    return current;
  }

  bool AfterReload(std::function<void()> done) {
    const engine::MutexLock lock(mutex_);
    NoticeChanges();
    if (GUARD("policy.fresh", covered_ == noticed_) || is_overdue_ || is_stopping_) {
      return false;
    }
    waiters_.push_back({noticed_, engine::Deadline::After(options_.max_wait), std::move(done)});
    if (waiters_.size() == 1) {
      wake_.SignalAll();
    }
    return true;
  }

  void Reload() {
    const engine::MutexLock lock(mutex_);
    forced_ = ++noticed_;
    wake_.SignalAll();
  }

  WatcherCounts counts() const {
    const engine::MutexLock lock(mutex_);
    return counts_;
  }

  const std::string& directory() const { return directory_; }

 private:
  struct Waiter {
    std::uint64_t change;
    engine::Deadline deadline;
    std::function<void()> done;
  };

  // Returns the number of the newest change.
  std::uint64_t NoticeChanges() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (events_.TakeChanges()) {
      ++noticed_;
      wake_.SignalAll();
    }
    return noticed_;
  }

  void RunLoader() {
    while (true) {
      Contents contents;
      const std::uint64_t change = ReadSettled(contents);
      events_.DropUnused();
      if (std::exchange(fingerprint_, contents.fingerprint) != contents.fingerprint) {
        Apply(contents);
      }
      contents = Contents();
      const auto next_look = engine::Deadline::After(options_.interval);
      const engine::MutexLock lock(mutex_);
      covered_ = change;
      is_overdue_ = false;
      wake_.SignalAll();
      while (!is_stopping_ && covered_ == noticed_ && wake_.WaitUntil(mutex_, next_look)) {
      }
      if (is_stopping_) {
        return;
      }
    }
  }

  // A half-written file can be valid, and must not become the last good policy. So this reads again
  // until nothing changed meanwhile and no writer is left. Returns the change that the read covers.
  std::uint64_t ReadSettled(Contents& contents) {
    const auto deadline = engine::Deadline::After(options_.max_settle);
    while (true) {
      const bool is_last_try = deadline.HasPassed();
      mutex_.Lock();
      const std::uint64_t change = NoticeChanges();
      if (forced_ > covered_) {
        fingerprint_.clear();
      }
      mutex_.Unlock();
      options_.before_read();
      contents = ReadContents(directory_, [this](const std::string& path) { events_.Watch(path); });
      const engine::MutexLock lock(mutex_);
      if (GUARD("policy.settled", NoticeChanges() == change && !events_.HasOpenWriter()) ||
          is_last_try || is_stopping_) {
        return change;
      }
      wake_.WaitUntil(mutex_, engine::Deadline::After(std::chrono::milliseconds(5)));
    }
  }

  void Apply(const Contents& contents) {
    auto loaded = LoadContents(contents);
    if (!loaded.ok()) {
      return Refuse(contents, engine::MessageOf(loaded.status()));
    }
    std::shared_ptr<const Policy>& policy = *loaded;
    if (!GUARD("policy.refusal", policy->Refusal() == nullptr)) {
      return Refuse(contents, policy->Refusal()->ToString());
    }
    engine::Log(engine::Severity::kInfo, "policy loaded",
                {{"org", policy->org},
                 {"digest", policy->digest},
                 {"issues", policy->IssuesAt(engine::SystemClock().Now()).size()}});
    for (const Issue& issue : policy->issues) {
      if (issue.is_error) {
        engine::Log(engine::Severity::kWarning, "the policy has an error",
                    {{"issue", issue.ToString()}});
      } else if (issue.path.empty() || issue.path.starts_with("identity.")) {
        // These name what is skipped, and who can log in.
        engine::Log(engine::Severity::kWarning, "the policy has a warning",
                    {{"issue", issue.ToString()}});
      }
    }
    for (const Issue& section : UnenforcedSections(*policy)) {
      engine::Log(engine::Severity::kWarning, "a section of the policy is not enforced",
                  {{"section", section.path}});
    }
    options_.on_accept(*policy);
    const engine::MutexLock lock(mutex_);
    good_.swap(policy);  // The old policy is freed outside the lock.
    is_refused_ = false;
    counts_.workload_rules_skipped = 0;
  }

  void Refuse(const Contents& contents, const std::string& cause) {
    std::shared_ptr<const Policy> good = Get().good;
    std::size_t stopped = 0;
    std::size_t ended = 0;
    if (good != nullptr && contents.root.ok()) {
      std::vector<WorkloadRule> kept = UnchangedWorkloadRules(*good, *contents.root);
      stopped = good->workloads.rules.size() - kept.size();
      Identity identity = good->identity;
      ended = DropWithdrawnGrants(identity, *contents.root);
      if (stopped + ended > 0) {
        const auto tightened = std::make_shared<Policy>(*good);
        tightened->identity = std::move(identity);
        tightened->workloads.rules = std::move(kept);
        good = tightened;
      }
    }
    engine::Log(engine::Severity::kWarning,
                good == nullptr ? "policy not loaded" : "policy refused; the last good one stays",
                {{"directory", directory_},
                 {"error", cause},
                 {"workload_rules_stopped", stopped},
                 {"grants_ended", ended}});
    const engine::MutexLock lock(mutex_);
    good_.swap(good);
    is_refused_ = true;
    ++counts_.refused_total;
    counts_.tightened_total += stopped + ended > 0 ? 1 : 0;
    counts_.workload_rules_skipped += stopped;
  }

  // Returns the callback of the next waiter that may go on, or null once the watcher has stopped.
  std::function<void()> NextRelease() {
    const engine::MutexLock lock(mutex_);
    while (waiters_.empty() && !is_stopping_) {
      wake_.Wait(mutex_);
    }
    if (waiters_.empty()) {
      return nullptr;
    }
    Waiter& first = waiters_.front();
    while (first.change > covered_ && !is_overdue_ && !is_stopping_) {
      is_overdue_ = !wake_.WaitUntil(mutex_, first.deadline) && first.change > covered_;
    }
    std::function<void()> done = std::move(first.done);
    waiters_.pop_front();
    return done;
  }

  void RunReleaser() {
    while (const std::function<void()> done = NextRelease()) {
      done();
    }
  }

  const std::string directory_;
  const WatcherOptions options_;
  FileEvents events_;
  std::string fingerprint_;  // Only the loader uses it.

  mutable engine::Mutex mutex_;
  engine::CondVar wake_;
  std::shared_ptr<const Policy> good_ ABSL_GUARDED_BY(mutex_);
  WatcherCounts counts_ ABSL_GUARDED_BY(mutex_);
  std::list<Waiter> waiters_ ABSL_GUARDED_BY(mutex_);
  std::uint64_t noticed_ ABSL_GUARDED_BY(mutex_) = 1;
  std::uint64_t covered_ ABSL_GUARDED_BY(mutex_) = 0;
  std::uint64_t forced_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_refused_ ABSL_GUARDED_BY(mutex_) = false;
  // A waiter has timed out, so nobody else waits for the load that is under way.
  bool is_overdue_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;

  // The threads come last, so that they are joined before anything else is destroyed.
  engine::Thread loader_;
  engine::Thread releaser_;
};

Watcher::Watcher(std::string directory, WatcherOptions options)
    : loop_(std::make_unique<Loop>(std::move(directory), std::move(options))) {}

Watcher::~Watcher() = default;

Current Watcher::Get() const {
  return loop_->Get();
}

bool Watcher::AfterReload(std::function<void()> done) {
  return loop_->AfterReload(std::move(done));
}

void Watcher::Reload() {
  loop_->Reload();
}

const std::string& Watcher::directory() const {
  return loop_->directory();
}

WatcherCounts Watcher::counts() const {
  return loop_->counts();
}

}  // namespace api::policy
