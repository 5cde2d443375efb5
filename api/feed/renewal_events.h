// A watch shows a renewal as the records that it stands for: a report, conditions, or both.

#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/feed/backlog.h"
#include "api/replica/cursor.h"
#include "api/replica/store.h"
#include "engine/base/mutex.h"
#include "projections/registry.h"

namespace api {

// Returns nothing if `recent` renews a record that is no longer in memory. Never blocks.
std::optional<BacklogRow> RowFromMemory(Store& store, const RecentPtr& recent);

// Sets `renewed` in rows that `backlogs` has just read. It drops the last rows if they need too
// much of the journal. Blocks, and fails as Backlogs::Read does.
absl::Status ReadRenewed(Store& store, Backlogs& backlogs, std::vector<BacklogRow>& rows,
                         engine::Deadline deadline);

// Returns the cursor, or the one before the renewal between whose events it stands.
HistoryCursor BeforeOpenRenewal(HistoryCursor cursor);

// Renders a renewal once for all watches that keep up. The texts are many times larger than the
// record, so they cannot stay with it in Recent. Thread-safe; never blocks.
class RenewalEvents {
 public:
  // Each is as EventText returns it, or empty.
  struct Texts {
    std::string report;
    std::string conditions;
  };
  // REQUIRES: the row is a renewal, and has `renewed`.
  std::shared_ptr<const Texts> Of(const BacklogRow& row, const engine::Catalogue& catalogue,
                                  const projections::Registry& registry);

 private:
  using Key = std::pair<engine::Position, engine::Digest>;

  engine::Mutex mutex_;
  std::map<Key, std::shared_ptr<const Texts>> texts_ ABSL_GUARDED_BY(mutex_);
  std::deque<Key> order_ ABSL_GUARDED_BY(mutex_);
  std::size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace api
