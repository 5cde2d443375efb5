#include "engine/store/jobs/job_list.h"

#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kJobErrorInterval = std::chrono::seconds(1);
constexpr Duration kJobErrorTimeout = std::chrono::seconds(2);
constexpr std::size_t kJobErrorBytes = 4096;

// The row has the error's code as one byte, and then its message.
std::string JobErrorKey(const std::string& lease) {
  return "job-error/" + lease;
}

}  // namespace

absl::StatusOr<JobList::Claim> JobList::ClaimNames(std::vector<std::string> names) {
  const MutexLock lock(mutex_);
  std::erase_if(claims_, [](const auto& entry) { return entry.second.expired(); });
  for (const std::string& name : names) {
    if (claims_.contains(name)) {
      return absl::AlreadyExistsError(
          "this store already runs the job " + name +
          "; give the new job another name, or destroy the other first");
    }
  }
  auto claim = std::make_shared<const std::vector<std::string>>(std::move(names));
  for (const std::string& name : *claim) {
    claims_[name] = claim;
  }
  return claim;
}

bool JobList::IsClaimed(const std::string& name) const {
  const MutexLock lock(mutex_);
  const auto claim = claims_.find(name);
  return claim != claims_.end() && !claim->second.expired();
}

void JobList::NoteStarted(const std::string& checkpoint) {
  const MutexLock lock(mutex_);
  started_.insert(checkpoint);
}

bool JobList::WasStarted(const std::string& checkpoint) const {
  const MutexLock lock(mutex_);
  return started_.contains(checkpoint);
}

void JobList::ForgetStarted(const std::string& checkpoint) {
  const MutexLock lock(mutex_);
  started_.erase(checkpoint);
}

void JobList::Add(ListedJob& job) {
  const MutexLock lock(mutex_);
  jobs_.push_back(&job);
  if (is_stopped_) {
    job.RequestStop();
  }
}

void JobList::Remove(ListedJob& job) {
  const MutexLock lock(mutex_);
  std::erase(jobs_, &job);
}

void JobList::Stop() {
  const MutexLock lock(mutex_);
  is_stopped_ = true;
  for (ListedJob* job : jobs_) {
    job->RequestStop();
  }
}

std::optional<absl::Status> JobList::StatusIfCaughtUp(const View& view) const {
  const MutexLock lock(mutex_);
  absl::Status first;
  for (ListedJob* job : jobs_) {
    if (!job->HasCaughtUp(view)) {
      return std::nullopt;
    }
    first.Update(job->status());
  }
  return first;
}

void JobList::List(const View& view, std::map<std::string, JobHealth>& jobs) const {
  std::vector<std::pair<JobHealth*, JobOverdue>> timers;
  {
    const MutexLock lock(mutex_);
    for (const ListedJob* job : jobs_) {
      JobHealth& health = jobs[job->lease()];
      if (job->is_subscriber()) {
        health.lag = 0;
      }
      health.is_leading = job->is_leading();
      health.is_paused = job->IsPausedIn(view);
      if (JobOverdue overdue = job->overdue()) {
        timers.emplace_back(&health, std::move(overdue));
      }
    }
  }
  for (const auto& [health, overdue] : timers) {
    health->overdue = overdue(view);
  }
}

void JobList::NoteStatus(const std::string& lease, const absl::Status& status) {
  const MutexLock lock(mutex_);
  shared_errors_[lease] = status;
}

void JobList::Describe(std::map<std::string, JobHealth>& jobs) const {
  const MutexLock lock(mutex_);
  for (auto& [lease, health] : jobs) {
    health.lease = lease;
    if (const auto shared = shared_errors_.find(lease); shared != shared_errors_.end()) {
      health.last_error = shared->second;
    }
  }
}

void JobList::FetchErrors(std::vector<std::string> leases, KeyValue& rows, Workers& readers) {
  const MutexLock lock(mutex_);
  if (leases.empty() || is_stopped_ || !next_fetch_.HasPassed()) {
    return;
  }
  next_fetch_ = Deadline::Infinite();
  readers.Post([this, leases = std::move(leases), &rows] {
    const Deadline deadline = Deadline::After(kJobErrorTimeout);
    for (const std::string& lease : leases) {
      const auto error = ReadJobError(rows, lease, deadline);
      if (!error.ok()) {
        break;
      }
      const MutexLock fetched(mutex_);
      shared_errors_[lease] = error->value_or(absl::OkStatus());
    }
    const MutexLock ended(mutex_);
    next_fetch_ = Deadline::After(kJobErrorInterval);
  });
}

absl::Status ShareJobStatus(KeyValue& rows, const std::string& lease, const absl::Status& status) {
  const Deadline deadline = Deadline::After(kJobErrorTimeout);
  if (status.ok()) {
    return rows.Delete(JobErrorKey(lease), deadline);
  }
  return rows.Put(JobErrorKey(lease),
                  static_cast<char>(status.code()) + MessageOf(status).substr(0, kJobErrorBytes),
                  kJobErrorLifetime, deadline);
}

absl::StatusOr<std::optional<absl::Status>> ReadJobError(KeyValue& rows, const std::string& lease,
                                                         Deadline deadline) {
  ASSIGN_OR_RETURN(const std::optional<Entry> row, rows.Get(JobErrorKey(lease), deadline));
  std::optional<absl::Status> error;
  if (row && !row->value.empty()) {
    error.emplace(static_cast<absl::StatusCode>(row->value[0]), row->value.substr(1));
  }
  return error;
}

}  // namespace engine::inline libhalo
