#include "engine/store/leased_job.h"

#include "engine/base/logging.h"
#include "engine/store/call.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {

absl::Status LeasedJob::CheckStart(StoreCore& core, const std::string& lease) {
  RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kReads));
  RETURN_IF_ERROR(CheckLease(lease, "holder"));
  if (lease.starts_with("halo/")) {
    return absl::InvalidArgumentError("leases that begin with halo/ belong to the store");
  }
  return core.timers().is_stopped() ? StoppedError() : absl::OkStatus();
}

LeasedJob::LeasedJob(std::shared_ptr<StoreCore> core, JobList::Claim claim,
                     const std::string& lease, bool is_subscriber, Work work)
    : core_(std::move(core)),
      claim_(std::move(claim)),
      is_subscriber_(is_subscriber),
      elector_(core_->runtime().Elect({.lease = lease, .ttl = core_->options().lease_ttl},
                                      [this, work = std::move(work)](Term& term) {
                                        shared_.reset();
                                        // A subscriber soon reports its first attempt.
                                        if (!is_subscriber_) {
                                          Share(term, absl::OkStatus());
                                        }
                                        const Callbacks::FenceScope fenced(&core_->callbacks(),
                                                                           term.fence());
                                        work(*this, term);
                                      })) {
  core_->jobs().Add(*this);
}

LeasedJob::~LeasedJob() {
  core_->jobs().Remove(*this);
}

absl::Status LeasedJob::status() const {
  const MutexLock lock(mutex_);
  return status_;
}

void LeasedJob::Report(const Term& term, const absl::Status& status) {
  const std::string& name = term.fence().lease;
  {
    const MutexLock lock(mutex_);
    if (std::exchange(status_, status) != status && !status.ok() && status != StoppedError()) {
      Log(Severity::kWarning, "a job has failed and will be tried again",
          {{"lease", name}, {"why", status.ToString()}});
    }
  }
  Share(term, status);
}

void LeasedJob::Share(const Term& term, const absl::Status& status) {
  core_->jobs().NoteStatus(term.fence().lease, status);
  const bool is_due = shared_ != status || (!status.ok() && share_again_.HasPassed());
  if (term.valid() && is_due &&
      ShareJobStatus(core_->runtime().engine().key_value(), term.fence().lease, status).ok()) {
    shared_ = status;
    share_again_ = Deadline::After(kJobErrorLifetime / 2);
  }
}

absl::StatusOr<std::unique_ptr<Job>> Store::RunAsLeader(const std::string& lease, Lead lead) {
  RETURN_IF_ERROR(LeasedJob::CheckStart(*core_, lease));
  ASSIGN_OR_RETURN(const JobList::Claim claim, core_->jobs().ClaimNames({lease}));
  return std::make_unique<LeasedJob>(
      core_, claim, lease, false, [lead = std::move(lead)](LeasedJob& job, Term& term) {
        job.Report(term, RunUserCode(AllowedCalls::kAll, [&] { return lead(term); }));
      });
}

}  // namespace engine::inline libhalo
