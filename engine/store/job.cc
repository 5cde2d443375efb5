// Work under a lease: Store::RunAsLeader, and on it Store::SubscribeAsLeader.

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "engine/store/own_streams.h"
#include "engine/store/subscription.h"
#include "engine/store/user_code.h"
#include "engine/store/write.h"

namespace engine {
namespace {

constexpr Duration kReactionRetryPause = std::chrono::seconds(1);
// A transaction takes no more events after this many bytes or this much time, because all other
// writers wait for it.
constexpr std::size_t kReactionBytes = std::size_t{256} << 10;
constexpr Duration kReactionTime = std::chrono::milliseconds(20);
constexpr std::size_t kCheckpointBytes = RowCost(128, 64);
// The destruction of a job waits for the transaction under way.
constexpr Duration kReactionTimeout = std::chrono::seconds(5);

class LeasedJob final : public Job {
 public:
  using Work = std::function<void(LeasedJob& job, Term& term)>;

  static absl::StatusOr<std::unique_ptr<Job>> Start(std::shared_ptr<StoreCore> core,
                                                    const std::string& lease, Work work) {
    RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kReads));
    RETURN_IF_ERROR(CheckLease(lease, "holder"));
    if (lease.starts_with("halo/")) {
      return absl::InvalidArgumentError("leases that begin with halo/ belong to the store");
    }
    return std::make_unique<LeasedJob>(std::move(core), lease, std::move(work));
  }

  LeasedJob(std::shared_ptr<StoreCore> core, const std::string& lease, Work work)
      : core_(std::move(core)),
        elector_(core_->runtime().Elect(
            {.lease = lease, .ttl = core_->options().lease_ttl},
            [this, work = std::move(work)](Term& term) { work(*this, term); })) {}

  bool is_leading() const override { return elector_.state().leading; }
  absl::Status status() const override {
    const MutexLock lock(mutex_);
    return status_;
  }

  void Report(const Term& term, const absl::Status& status) {
    const MutexLock lock(mutex_);
    if (std::exchange(status_, status) != status && !status.ok()) {
      Log(Severity::kWarning, "a job has failed and will be tried again",
          {{"lease", term.fence().lease}, {"why", status.ToString()}});
    }
  }

 private:
  const std::shared_ptr<StoreCore> core_;
  mutable Mutex mutex_;
  absl::Status status_ ABSL_GUARDED_BY(mutex_);
  Elector elector_;  // Last: its thread uses the rest.
};

struct Subscriber {
  void operator()(LeasedJob& job, Term& term) const {
    absl::Status status;
    while (term.valid() && !IsFenced(status)) {
      const ViewPtr view = core.runtime().main().Last();
      const absl::StatusOr<bool> had_events = CommitPage(*view, term.fence());
      status = had_events.status();
      job.Report(term, status);
      if (!had_events.ok()) {
        term.WaitUntilEnded(Deadline::After(kReactionRetryPause));
      } else if (!*had_events) {
        // A restore can rewind the checkpoint and leave the events as they are.
        core.WaitForChange(stream, *view, Deadline::After(kReactionRetryPause), &term);
      }
    }
    job.Report(term, absl::OkStatus());  // The next leader reports what still fails.
  }

  absl::StatusOr<bool> CommitPage(const View& view, const Fence& fence) const {
    RETURN_IF_ERROR(CheckHealthy(view));
    const Checkpoint after = ViewReader(core, view).Get(CheckpointTable(), key);
    ASSIGN_OR_RETURN(const std::vector<Record> events,
                     ReadPage(core.runtime().journal(), view, stream, after, core.NewDeadline()));
    if (events.empty()) {
      return false;
    }
    // The events were read without the lock. If they are outdated, the next page replaces them.
    const auto body = [&](ViewReader& state) {
      const bool is_same_history =
          TableImage::In(state.view(), stream).rebuilds == TableImage::In(view, stream).rebuilds;
      const bool is_next = state.Get(CheckpointTable(), key) == after;
      if (!GUARD("library.reacts-in-history", is_same_history)) {
        return absl::OkStatus();
      }
      return GUARD("library.reacts-once", is_next) ? ReactTo(events, state) : absl::OkStatus();
    };
    RETURN_IF_ERROR(
        CommitWrite(core, body, {.fence = fence}, Deadline::After(kReactionTimeout)).status());
    return true;
  }

  // A refused event ends the transaction. It is the first of the next one, which then fails.
  absl::Status ReactTo(const std::vector<Record>& events, ViewReader& state) const {
    const Deadline until = Deadline::After(kReactionTime);
    Checkpoint done;
    for (const Record& event : events) {
      const absl::Status status =
          state.Decide([&] { return react(state, event); }, kCheckpointBytes);
      if (!GUARD("library.skips-no-event", status.ok())) {
        if (&event != &events.front()) {
          break;
        }
        return {status.code(), absl::StrFormat("event %d of %s: %s", Raw(event.position),
                                               stream.name(), MessageOf(status))};
      }
      done = Checkpoint::After(event);
      if (state.bytes() >= kReactionBytes || until.HasPassed()) {
        break;
      }
    }
    return state.Decide([&] { return Changes{CheckpointTable().Put(key, done.ToString())}; });
  }

  StoreCore& core;
  Stream stream;
  std::string key;
  Store::React react;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Job>> Store::RunAsLeader(const std::string& lease, Lead lead) {
  return LeasedJob::Start(core_, lease, [lead = std::move(lead)](LeasedJob& job, Term& term) {
    job.Report(term, RunUserCode(AllowedCalls::kAll, [&] { return lead(term); }));
  });
}

absl::StatusOr<std::unique_ptr<Job>> Store::SubscribeAsLeader(const std::string& name,
                                                              const Stream& events, React react) {
  RETURN_IF_ERROR(core_->CheckOpened(events));
  if (!events.definition().holds_events) {
    return absl::InvalidArgumentError("stream " + events.name() +
                                      " holds states, which compaction could remove unseen");
  }
  const std::string lease = name + "/" + events.name();
  return LeasedJob::Start(core_, lease, Subscriber{*core_, events, lease, std::move(react)});
}

}  // namespace engine
