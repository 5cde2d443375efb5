#include "tests/nemesis/sweep/standby_cuts.h"

#include <future>

#include <absl/strings/str_format.h>
#include <gtest/gtest.h>

#include "tests/nemesis/sweep/checker.h"
#include "tests/support/poll.h"
#include "tests/support/status_matchers.h"

namespace sweep {
namespace {

constexpr engine::Duration kWaitersTime = std::chrono::seconds(3);
constexpr engine::Duration kRepeatsTime = std::chrono::milliseconds(600);
constexpr std::size_t kWave = 6;
constexpr std::size_t kCrowd = 3 * kWave;

// One kind of work on a site of its own.
class Waiter {
 public:
  Waiter(const Work& work, std::unique_ptr<Site> site, Ending ending)
      : work_(work), ending_(ending), site_(std::move(site)), checker_(*site_) {
    checker_.SetCut(absl::StrFormat("%s, the wait for the standby ends by %s", work.name,
                                    kEndingNames.at(static_cast<std::size_t>(ending))));
  }

  Site& site() { return *site_; }

  void Prepare() {
    ASSERT_OK_AND_ASSIGN(read_, site_->Prepare(WorkNamed("catch-up")));
    for (std::size_t i = 0; i < (work_.is_migration ? 0 : kCrowd); ++i) {
      ASSERT_OK_AND_ASSIGN(Task task, site_->Prepare(work_));
      crowd_.push_back(std::move(task));
    }
    ASSERT_OK_AND_ASSIGN(task_, site_->Prepare(work_));
  }

  void Start() {
    const engine::Deadline deadline = engine::Deadline::After(kWaitersTime);
    answer_ = std::async(std::launch::async, work_.run, std::ref(site_->victim()), task_, deadline);
    support::WaitFor([this] { return site_->Sessions("wait_event = 'SyncRep'") > 0; }, deadline,
                     std::chrono::milliseconds(50));
  }

  // Both replicas repeat the task, as clients do after an error. Then more clients come than the
  // victim has connections.
  void Repeat() {
    if (work_.is_migration) {
      answer_.wait_for(kWaitersTime);  // It waits for as long as there is a primary.
      return;
    }
    answer_.wait();
    if (ending_ == Ending::kCancelled) {
      CancelAgain();
    }
    for (Replica* replica : {&site_->other(), &site_->victim()}) {
      checker_.Note(work_, task_,
                    work_.run(*replica, task_, engine::Deadline::After(kRepeatsTime)));
    }
    std::vector<Answer> answers(kCrowd);
    for (std::size_t first = 0; first < kCrowd; first += kWave) {
      InParallel(kWave, [&](std::size_t i) {
        answers[first + i] =
            work_.run(site_->victim(), crowd_[first + i], engine::Deadline::After(kRepeatsTime));
      });
    }
    for (std::size_t i = 0; i < kCrowd; ++i) {
      checker_.Note(work_, crowd_[i], answers[i]);
    }
    checker_.CheckSessions();
    for (const char* read : {"catch-up", "replay"}) {
      checker_.CheckGetsThrough(site_->victim(), WorkNamed(read), read_);
    }
  }

  void Check(const support::PostgresCluster& promoted) {
    checker_.Note(work_, task_, answer_.get());
    checker_.CheckAfterFailOver(promoted);
  }

 private:
  // A commit that resolves the first one waits too, and its lock would keep every repeat out.
  void CancelAgain() {
    const auto none_waits = [this] {
      return site_->Sessions("case when wait_event = 'SyncRep' then pg_cancel_backend(pid) end") ==
             0;
    };
    support::WaitFor(none_waits, support::Soon(), std::chrono::milliseconds(50));
  }

  const Work& work_;
  const Ending ending_;
  const std::unique_ptr<Site> site_;
  Checker checker_;
  Task read_;
  Task task_;
  std::vector<Task> crowd_;
  std::future<Answer> answer_;
};

using Waiters = std::vector<std::unique_ptr<Waiter>>;

absl::Status EndTheWait(Ending ending, const Pair& pair, const Waiters& waiters) {
  const auto signal = [&pair](const char* function) {
    return support::Sql(
               pair.primary->Url("postgres"),
               absl::StrFormat("select %s(pid) from pg_stat_activity where wait_event = 'SyncRep'",
                               function))
        .status();
  };
  switch (ending) {
    case Ending::kCancelled:
      return signal("pg_cancel_backend");
    case Ending::kTerminated:
      return signal("pg_terminate_backend");
    case Ending::kClosed:
      for (const auto& waiter : waiters) {
        waiter->site().cutter().CloseAll();
      }
      return absl::OkStatus();
    case Ending::kDeadline:
      return absl::OkStatus();
    case Ending::kRestart:
      RETURN_IF_ERROR(pair.primary->Stop(support::StopMode::kFast));
      return pair.primary->StartAgain();
    case Ending::kCrash:
      pair.primary->Kill();
      return pair.primary->StartAgain();
    case Ending::kStandbyBack:
      return pair.standby->StartAgain();
  }
  return absl::InvalidArgumentError("no such ending");
}

}  // namespace

void SweepStandby(Ending ending, bool is_pooled) {
  ASSERT_OK_AND_ASSIGN(const Pair pair, Pair::Start());
  Waiters waiters;
  for (const Work& work : AllWork()) {
    if (!work.is_read) {
      ASSERT_OK_AND_ASSIGN(std::unique_ptr<Site> site, Site::Open(pair, is_pooled));
      waiters.push_back(std::make_unique<Waiter>(work, std::move(site), ending));
    }
  }
  InParallel(waiters.size(), [&](std::size_t i) { waiters[i]->Prepare(); });
  ASSERT_FALSE(testing::Test::HasFatalFailure());
  pair.standby->Kill();
  InParallel(waiters.size(), [&](std::size_t i) { waiters[i]->Start(); });
  EXPECT_OK(EndTheWait(ending, pair, waiters));
  InParallel(waiters.size(), [&](std::size_t i) { waiters[i]->Repeat(); });
  ASSERT_OK(pair.FailOver());
  InParallel(waiters.size(), [&](std::size_t i) { waiters[i]->Check(*pair.standby); });
}

}  // namespace sweep
