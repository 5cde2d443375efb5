// LeasedJob runs work whenever this process wins a lease.

#pragma once

#include "engine/store/core.h"

namespace engine::inline libhalo {

// Thread-safe.
class LeasedJob final : public ListedJob {
 public:
  using Work = std::function<void(LeasedJob& job, Term& term)>;

  // Fails with kInvalidArgument for a name that no job may have.
  static absl::Status CheckStart(StoreCore& core, const std::string& lease);

  // REQUIRES: CheckStart has passed, and `claim` has the lease's name.
  LeasedJob(std::shared_ptr<StoreCore> core, JobList::Claim claim, const std::string& lease,
            bool is_subscriber, Work work);
  ~LeasedJob() override;

  bool is_leading() const override { return elector_.state().leading; }
  absl::Status status() const override;
  const std::string& lease() const override { return elector_.lease(); }
  bool is_subscriber() const override { return is_subscriber_; }
  void RequestStop() override { elector_.RequestStop(); }

  // The work calls this after each attempt. It blocks while it tells other processes of a change.
  void Report(const Term& term, const absl::Status& status);

 private:
  void Share(const Term& term, const absl::Status& status);

  const std::shared_ptr<StoreCore> core_;
  const JobList::Claim claim_;
  const bool is_subscriber_;
  mutable Mutex mutex_;
  absl::Status status_ ABSL_GUARDED_BY(mutex_);
  Deadline share_again_ = Deadline::After({});
  std::optional<absl::Status> shared_;  // What this term has told. Only its thread uses it.
  Elector elector_;                     // Last: its thread uses the rest.
};

}  // namespace engine::inline libhalo
