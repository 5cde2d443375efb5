// RetriedWork is the work of a job that makes one attempt after another. It pauses after a failure,
// and after several it lets another process try.

#pragma once

#include "engine/store/jobs/job_pace.h"
#include "engine/store/jobs/leased_job.h"

namespace engine::inline libhalo {

// A transaction of a job takes no more work after this many bytes or this much time, because all
// other writers wait for it.
inline constexpr std::size_t kJobWriteBytes = std::size_t{256} << 10;
inline constexpr Duration kJobWriteTime = std::chrono::milliseconds(20);
// The destruction of a job waits for the transaction under way.
inline constexpr Duration kJobWriteTimeout = std::chrono::seconds(5);

class RetriedWork : public JobWork {
 public:
  // Fails with kInvalidArgument.
  static absl::Status CheckOptions(const StoreCore& core, const JobOptions& options);

  void BeginTerm() override;
  std::optional<JobWait> Step(LeasedJob& job, Term& term) final;

 protected:
  RetriedWork(StoreCore& core, JobOptions options) : core_(core), options_(std::move(options)) {}

  // REQUIRES: the view is healthy.
  virtual absl::StatusOr<JobWait> Attempt(const View& view, Term& term) = 0;
  // A pause ends early when this changes. Any thread may call it.
  virtual MergedCheckpoint PlaceIn(const View& /*view*/) const { return {}; }
  // Returns what the job reports after an attempt that has not failed.
  virtual absl::Status status() const { return absl::OkStatus(); }
  // It is asked after such an attempt too.
  virtual bool GivesUpLease() { return false; }

  StoreCore& core() const { return core_; }
  const JobOptions& options() const { return options_; }
  JobPace& pace() { return pace_; }
  // Call these two only during an attempt. The first says whether an operator has paused the job.
  bool IsPausedIn(const View& view) const { return job_->IsPausedIn(view); }
  void ReportStatus(const Term& term) const { job_->Report(term, status()); }

 private:
  struct Pause {
    absl::Status failure;
    Deadline end;
    MergedCheckpoint place;
  };

  absl::StatusOr<JobWait> CatchUpAndAttempt(ViewPtr view, Term& term);

  StoreCore& core_;
  const JobOptions options_;
  LeasedJob* job_ = nullptr;
  JobPace pace_;
  std::optional<Pause> pause_;
  bool has_caught_up_ = false;  // It has done so in this term.
};

// Whether a failure of ViewReader::Decide lies with this process, and not with the event or row.
bool IsLocalFault(const absl::Status& failure);

}  // namespace engine::inline libhalo
