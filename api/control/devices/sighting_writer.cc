#include "api/control/devices/sighting_writer.h"

#include "api/dispatch/commit.h"
#include "engine/base/guard.h"
#include "projections/devices/sightings.h"
#include "projections/removals.h"

namespace api {

SightingWriter::SightingWriter(Store& store)
    : store_(store), ticker_("sightings", std::chrono::milliseconds(250), [this] { Flush(); }) {}

void SightingWriter::Note(const projections::DeviceEntry& device, engine::Timestamp now) {
  engine::MutexLock lock(mutex_);
  // Otherwise the map would keep every device that was ever seen.
  if (now.micros - pruned_.micros >= projections::kSightingInterval.count()) {
    absl::erase_if(noted_, [before = pruned_](const auto& noted) { return noted.second < before; });
    pruned_ = now;
  }
  engine::Timestamp& noted = noted_[device.position()];
  if (now.micros - noted.micros >= projections::kSightingInterval.count()) {
    noted = now;
    queue_.emplace_back(device.table().id()->str(), now);
  }
}

// A batch is small, because revocations wait for the same lock.
SightingWriter::Batch SightingWriter::TakeBatch() {
  constexpr std::ptrdiff_t kBatchSize = 250;
  engine::MutexLock lock(mutex_);
  Batch batch(queue_.end() - std::min(kBatchSize, std::ssize(queue_)), queue_.end());
  queue_.resize(queue_.size() - batch.size());
  return batch;
}

void SightingWriter::Flush() {
  for (Batch batch = TakeBatch(); !batch.empty(); batch = TakeBatch()) {
    const auto propose =
        [&batch](const engine::DecideContext& context) -> absl::StatusOr<engine::Proposal> {
      ASSIGN_OR_RETURN(const auto* stored, engine::ImageIn<projections::Sightings>(context.view));
      engine::Proposal proposal;
      for (const auto& [device, at] : batch) {
        ASSIGN_OR_RETURN(const bool is_stored, projections::IsDeviceStored(context, device));
        if (!GUARD("sightings.removed-device", is_stored)) {
          continue;
        }
        if (auto draft = DraftSighting(*stored, device, at, context.footprint)) {
          proposal.records.push_back(*std::move(draft));
        }
      }
      return proposal;
    };
    if (!Commit(store_.committer(), propose, engine::Deadline::After(std::chrono::seconds(2)))
             .ok()) {
      // Each device is noted again at its next request.
      engine::MutexLock lock(mutex_);
      noted_.clear();
      queue_.clear();
    }
  }
}

}  // namespace api
