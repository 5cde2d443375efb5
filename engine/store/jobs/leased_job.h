// LeasedJob runs work whenever this process wins a lease. It has a thread only while that work
// runs. Its waits are timers, and its calls for the lease go with those of the other jobs.

#pragma once

#include "engine/store/core.h"
#include "engine/store/jobs/job_pause.h"

namespace engine::inline libhalo {

class LeasedJob;

// Says when the next step of a job is due. By default that is at once.
struct JobWait {
  Duration longest = {};
  // It ends the wait early, and must not block. It is asked each second, and when one of the
  // streams changes. With streams, the wait also ends when the view is not healthy.
  std::function<bool(const View& view)> is_over = {};
  std::vector<Stream> streams = {};
};

// One thread at a time.
class JobWork {
 public:
  virtual ~JobWork() = default;
  virtual void BeginTerm() {}
  // It may block, but must return soon after the term has ended. No result gives up the lease.
  virtual std::optional<JobWait> Step(LeasedJob& job, Term& term) = 0;
  virtual bool has_checkpoint() const { return false; }
  virtual bool can_catch_up() const { return true; }
  virtual bool fires_timers() const { return false; }
  virtual JobOverdue overdue() const { return {}; }
  // A pause of one of these holds the job, as one of its lease does.
  virtual std::vector<std::string> pause_names() const { return {}; }
};

// Thread-safe.
class LeasedJob final : public ListedJob {
 public:
  // Fails with kInvalidArgument for a name that no job may have.
  static absl::Status CheckStart(StoreCore& core, const std::string& lease);

  // REQUIRES: CheckStart has passed, and `claim` has the lease's name.
  LeasedJob(std::shared_ptr<StoreCore> core, JobList::Claim claim, const std::string& lease,
            std::unique_ptr<JobWork> work);
  ~LeasedJob() override;

  bool is_leading() const override;
  absl::Status status() const override;
  const std::string& lease() const override { return candidate_->options().lease; }
  bool is_subscriber() const override { return work_->has_checkpoint(); }
  JobOverdue overdue() const override { return work_->overdue(); }
  bool IsPausedIn(const View& view) const override { return pause_->HoldsIn(view); }
  void RequestStop() override;
  bool HasCaughtUp(const View& view) override;

  // The work calls this after each attempt. It blocks while it tells other processes of a change.
  void Report(const Term& term, const absl::Status& status);
  // Tells them the status, without taking it for that of an attempt.
  void Share(const Term& term, const absl::Status& status);

 private:
  // A job is always in exactly one of these calls, or waits for the next, until it has stopped.
  void CampaignAfter(Duration pause, const std::string& holder);
  void Campaign(const std::string& holder);
  void BeginTerm(const std::shared_ptr<Term>& term);
  void LookSoon(JobWait wait);
  void Look();
  void RunSteps();
  std::optional<JobWait> StepUnlessHeld(Term& term);
  void EndTerm();

  void AddTimer(Deadline when, Timers::Task task, const std::stop_token& stop);
  void Wake();
  std::shared_ptr<Term> term() const;
  bool IsWaitOver(const View& view) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::shared_ptr<StoreCore> core_;
  const JobList::Claim claim_;
  const std::shared_ptr<Candidate> candidate_;
  const std::unique_ptr<JobWork> work_;
  const std::shared_ptr<JobPause> pause_;
  std::stop_source stop_;

  // Only that one call uses these.
  std::optional<Term::Signal> on_end_;
  bool has_stepped_ = false;  // The work has had a step in this term.
  bool is_held_ = false;      // Its status says that it waits for a confirmation.
  Deadline share_again_ = Deadline::After({});
  std::optional<absl::Status> shared_;  // This term has told it.

  mutable Mutex mutex_;
  CondVar stopped_;
  bool has_stopped_ ABSL_GUARDED_BY(mutex_) = false;
  std::shared_ptr<Term> term_ ABSL_GUARDED_BY(mutex_);
  std::optional<JobWait> wait_ ABSL_GUARDED_BY(mutex_);
  Deadline wait_end_ ABSL_GUARDED_BY(mutex_) = Deadline::Infinite();
  std::stop_source wake_ ABSL_GUARDED_BY(mutex_);  // It makes the next Look due.
  absl::Status status_ ABSL_GUARDED_BY(mutex_);
  Thread thread_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::inline libhalo
