#include "engine/store/jobs/retried_work.h"

#include "engine/base/guard.h"
#include "engine/store/fetch.h"
#include "engine/tables/disk/disk_store.h"
#include "engine/tables/metadata_log.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {

bool IsLocalFault(const absl::Status& failure) {
  return IsDiskFault(failure) || IsOutOfMemory(failure);
}

absl::Status RetriedWork::CheckOptions(const StoreCore& core, const JobOptions& options) {
  if (!options.metadata.all().empty()) {
    if (!core.declared().Locate(Store::MetadataLog()).ok()) {
      return absl::InvalidArgumentError(
          "a job with metadata needs Store::MetadataLog() among the streams of Open");
    }
    RETURN_IF_ERROR(ChangeOfMetadata(options.metadata).status());
  }
  return CheckTimeout(options.longest_pause, "longest_pause");
}

void RetriedWork::BeginTerm() {
  pause_.reset();
  has_caught_up_ = false;
}

// A new leader's last view may lack the last commit of the leader before it.
absl::StatusOr<JobWait> RetriedWork::CatchUpAndAttempt(ViewPtr view, Term& term) {
  RETURN_IF_ERROR(CheckHealthy(*view));
  if (!has_caught_up_) {
    ASSIGN_OR_RETURN(
        const Fetched latest,
        FetchAndWait(core_, {core_.runtime().main(), Deadline::After(kJobWriteTimeout)}));
    view = latest.view;
    has_caught_up_ = true;
  }
  if (IsPausedIn(*view)) {
    Candidate::End(term);
    return JobWait();
  }
  return Attempt(*view, term);
}

std::optional<JobWait> RetriedWork::Step(LeasedJob& job, Term& term) {
  job_ = &job;
  const ViewPtr view = core_.runtime().main().Last();
  if (pause_ && pause_->place == PlaceIn(*view)) {
    if (const Duration left = pause_->end.Remaining(); left > Duration::zero()) {
      job.Report(term, pause_->failure);  // A shared error expires.
      return JobWait{
          std::min(left, kJobErrorLifetime / 4),
          [this, place = pause_->place](const View& later) { return PlaceIn(later) != place; }};
    }
    if (GUARD_AGAINST("library.hands-over", pace_.should_hand_over())) {
      return std::nullopt;  // Its error stays visible until an attempt succeeds.
    }
  }
  pause_.reset();
  const absl::StatusOr<JobWait> wait = CatchUpAndAttempt(view, term);
  if (wait.ok()) {
    pace_.NoteProgress();
    ReportStatus(term);
    return GivesUpLease() ? std::nullopt : std::optional(*wait);
  }
  if (IsFenced(wait.status())) {
    job.Report(term, absl::OkStatus());  // The next leader reports what still fails.
    return std::nullopt;
  }
  pause_ = {wait.status(), Deadline::After(pace_.PauseAfter(wait.status(), options_)),
            PlaceIn(*core_.runtime().main().Last())};
  job.Report(term, wait.status());
  return JobWait();
}

}  // namespace engine::inline libhalo
