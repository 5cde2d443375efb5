#include "engine/store/repairer.h"

#include <algorithm>

#include "engine/backend/reader.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/store/core.h"
#include "engine/store/own_streams.h"
#include "engine/tables/disk/folder_status.h"
#include "engine/tables/table_image.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kRepairInterval = std::chrono::seconds(1);
constexpr Duration kFloorInterval = std::chrono::minutes(1);
constexpr Duration kFloorsTimeout = std::chrono::seconds(5);

}  // namespace

Repairer::Repairer(StoreCore& core)
    : core_(core),
      runtime_(core.runtime()),
      streams_(core.streams()),
      ticker_("store-repair", kRepairInterval, [this] {
        RebuildAfterLocalFaults();
        core_.erasures().Look();
        core_.restore_watch().Look();
        RemovePurgedSnapshots();
        if (is_open_) {
          core_.releases().Look().IgnoreError();
          core_.unique_indexes().Look().IgnoreError();
        }
      }) {}

void Repairer::RebuildAfterLocalFaults() {
  const ViewPtr view = runtime_.main().Last();
  for (const Stream& stream : streams_) {
    const StreamView& state = *view->Find(stream.id());
    const TableImage& image = TableImage::In(*view, stream);
    const absl::Status of_disk = image.folder == nullptr ? absl::OkStatus() : image.folder->fault();
    const bool has_disk_fault = GUARD_AGAINST("disk.heals", IsDiskFault(of_disk));
    if (state.rebuilding == Rebuilding::kNo && (has_disk_fault || IsOutOfMemory(image.failure))) {
      runtime_.main().follower().Rebuild({&state.stream, 1},
                                         has_disk_fault ? of_disk : image.failure,
                                         Follower::Distrusts::kOnlyMemory);
    }
  }
}

absl::Status Repairer::ReadFloors() {
  Journal& journal = runtime_.journal();
  const Deadline deadline = Deadline::After(kFloorsTimeout);
  ASSIGN_OR_RETURN(const std::vector<StreamTail> tails, journal.Tails(deadline));
  compacted_ = {};
  absl::Status status;
  const std::vector<StreamId> keys = PersonKeysIn(core_.declared());  // No snapshot has these.
  for (const StreamTail& tail : tails) {
    if (Raw(tail.stream) < kFirstOwnStream && tail.floor.position != Position::kBeforeFirst &&
        std::ranges::count(keys, tail.stream) == 0) {
      const auto row = ReadRowFrom(journal, tail.stream, tail.floor.position, deadline);
      status.Update(row.status());
      compacted_ = row.ok() ? std::max(compacted_, {row->tx, row->at}) : compacted_;
    }
  }
  return status;
}

void Repairer::RemovePurgedSnapshots() {
  const ViewPtr view = runtime_.main().Last();
  if (runtime_.snapshots() == nullptr || !CheckHealthy(*view).ok()) {
    return;
  }
  // The floors of a lost history can lie beyond every purge in the new one.
  const std::uint64_t history = runtime_.history_changes();
  if ((next_look_at_floors_.HasPassed() || history != history_of_floors_) && ReadFloors().ok()) {
    next_look_at_floors_ = Deadline::After(kFloorInterval);
    history_of_floors_ = history;
  }
  Moment purged = compacted_;
  for (const Stream& stream : streams_) {
    const TableImage& image = TableImage::In(*view, stream);
    if (!stream.definition().holds_person_keys) {
      purged = std::max(purged, {image.purged, image.purged_at});
    }
  }
  if (GUARD_AGAINST("library.purge-everywhere", purged != purged_) &&
      runtime_.snapshots()->RemoveBefore(purged.first, purged.second).ok()) {
    purged_ = purged;
  }
}

}  // namespace engine::inline libhalo
