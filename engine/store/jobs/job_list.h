// JobList knows the jobs of this process, and shares their errors with the other processes.

#pragma once

#include <map>
#include <set>

#include "engine/backend/key_value.h"
#include "engine/base/workers.h"
#include "engine/state/view.h"
#include "engine/store.h"

namespace engine::inline libhalo {

// Returns for how long the oldest due row of a timer has been due. It may read a table on disk, and
// outlive its job.
using JobOverdue = std::function<Duration(const View& view)>;

class ListedJob : public Job {
 public:
  virtual const std::string& lease() const = 0;
  virtual bool is_subscriber() const = 0;
  virtual JobOverdue overdue() const = 0;  // Only a timer has one.
  virtual bool IsPausedIn(const View& view) const = 0;
  // Ends its term, and begins no other. Never blocks.
  virtual void RequestStop() = 0;
  // Whether it leads, and has nothing to do on that view. Otherwise it is made to look at once.
  // A job of RunAsLeader counts as caught up.
  virtual bool HasCaughtUp(const View& view) = 0;
};

// Thread-safe. Only List blocks, to read a table on disk.
class JobList {
 public:
  // It keeps the names of a job's lease and checkpoints from other jobs until it is destroyed.
  using Claim = std::shared_ptr<const std::vector<std::string>>;
  // Fails with kAlreadyExists if another claim has one of the names.
  absl::StatusOr<Claim> ClaimNames(std::vector<std::string> names);
  bool IsClaimed(const std::string& name) const;

  // These remember the checkpoints of the subscribers that this process has started.
  void NoteStarted(const std::string& checkpoint);
  bool WasStarted(const std::string& checkpoint) const;
  void ForgetStarted(const std::string& checkpoint);

  // After Stop, it stops the job.
  void Add(ListedJob& job);
  void Remove(ListedJob& job);
  void Stop();

  // Returns nothing while a job has work on that view, and otherwise the first error of any.
  std::optional<absl::Status> StatusIfCaughtUp(const View& view) const;

  // Adds the jobs of this process, with a lag of 0 for subscribers.
  void List(const View& view, std::map<std::string, JobHealth>& jobs) const;
  // A leader tells how its last attempt has ended.
  void NoteStatus(const std::string& lease, const absl::Status& status);
  // Gives all jobs the errors that are known here.
  void Describe(std::map<std::string, JobHealth>& jobs) const;
  // Has `readers` fetch the errors that the leaders of `leases` have shared, at most once a second.
  void FetchErrors(std::vector<std::string> leases, KeyValue& rows, Workers& readers);

 private:
  mutable Mutex mutex_;
  std::vector<ListedJob*> jobs_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, Claim::weak_type> claims_ ABSL_GUARDED_BY(mutex_);
  std::set<std::string> started_ ABSL_GUARDED_BY(mutex_);
  bool is_stopped_ ABSL_GUARDED_BY(mutex_) = false;
  std::map<std::string, absl::Status> shared_errors_ ABSL_GUARDED_BY(mutex_);
  Deadline next_fetch_ ABSL_GUARDED_BY(mutex_) = Deadline::After({});
};

// An error may quote personal data, so it expires unless it is shared again.
inline constexpr Duration kJobErrorLifetime = std::chrono::minutes(5);

// Stores how a job's last attempt ended, for FetchErrors. Blocks, and fails as KeyValue does.
absl::Status ShareJobStatus(KeyValue& rows, const std::string& lease, const absl::Status& status);
// Returns that status, unless it is OK or has expired.
absl::StatusOr<std::optional<absl::Status>> ReadJobError(KeyValue& rows, const std::string& lease,
                                                         Deadline deadline);

}  // namespace engine::inline libhalo
