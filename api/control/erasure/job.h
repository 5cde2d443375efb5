// ErasureJob removes a subject from the store. One thread; calls block.
//
// Every step can be repeated, and none needs more than the hashes of the ids. So any replica can
// finish what another one began. The lease only keeps them from doing the work twice.

#pragma once

#include <functional>
#include <optional>

#include "api/control/erasure/removal.h"
#include "api/dispatch/commit.h"
#include "api/replica/store.h"

namespace api {

struct ErasureReport {
  ErasedCounts erased;
  // This counts the rows that still name the subject.
  std::map<engine::StreamId, std::int64_t> retained;
  // These streams lose their older records.
  std::vector<engine::StreamId> compacted;
  // Everybody's stored responses up to this time go.
  std::optional<engine::Timestamp> responses_until;
  // A dry run lists the subject's former names in the directory that are not among her ids.
  std::vector<std::string> former_names;
};

// The lease `erasure`. The destructor gives it up.
class ErasureLease {
 public:
  // An error of `go_on` makes Hold fail.
  ErasureLease(Store& store, engine::Duration ttl, std::function<absl::Status()> go_on);
  ~ErasureLease();
  ErasureLease(const ErasureLease&) = delete;
  ErasureLease& operator=(const ErasureLease&) = delete;

  // Takes the lease, or extends it when that is due. Fails with kAlreadyExists if another replica
  // has it. It also fails once the store's history has changed, which voids all that was read.
  absl::Status Hold();
  // Commits a step in the term.
  StepResult Run(const FencedStep& step);

 private:
  absl::Status CheckHistory() const;

  Store& store_;
  const engine::Duration ttl_;
  const std::function<absl::Status()> go_on_;
  const std::uint64_t history_changes_;
  engine::Fence fence_;
  engine::Deadline renew_at_ = engine::Deadline::After({});
};

// Says what FinishErasure would do. It writes nothing.
absl::StatusOr<ErasureReport> PreviewErasure(Store& store, const ErasureSubject& subject,
                                             const std::function<absl::Status()>& go_on);

// Removes the subject's records and marks the erasure as finished. `id` names the request in the
// audit, and may be empty. REQUIRES: the subject's keys have revocations.
absl::StatusOr<ErasureReport> FinishErasure(Store& store, const ErasureSubject& subject,
                                            ErasureLease& lease, const std::string& id);

}  // namespace api
