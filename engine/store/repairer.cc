#include "engine/store/repairer.h"

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/store/core.h"
#include "engine/store/own_streams.h"
#include "engine/store/table_projection.h"
#include "engine/store/user_code.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kRepairInterval = std::chrono::seconds(1);
constexpr Duration kFloorInterval = std::chrono::minutes(1);
constexpr int kComparedPageRows = 1000;
constexpr Duration kComparedPageTimeout = std::chrono::seconds(5);

// The bytes are sorted, because a codec may save the entries of a hash map in any order.
std::string SavedBytes(const Stream& table, const TableRow& row) {
  std::string bytes = table.definition().save(row.state.get());
  std::ranges::sort(bytes);
  return bytes;
}

bool HaveSameStates(const Stream& table, const TableTree::Snapshots& loaded,
                    const TableTree::Snapshots& folded) {
  const auto is_same = [&](const TableRowPtr& row) {
    const TableRow* other = FindRowIn(folded, row->key);
    if (other == nullptr || other->digest != row->digest) {
      return !table.definition().holds_events;  // Compaction may have removed its record since.
    }
    return !row->fault.ok() ||
           (other->fault.ok() && SavedBytes(table, *row) == SavedBytes(table, *other));
  };
  bool are_same = !table.definition().holds_events || loaded.size() == folded.size();
  RunUserCode(AllowedCalls::kNone, [&] {
    are_same = are_same && std::all_of(loaded.begin(), loaded.end(), is_same);
    return absl::OkStatus();
  }).IgnoreError();
  return are_same;
}

bool HaveSameStates(const TableImage& loaded, const TableImage& folded) {
  bool are_same = HaveSameStates(loaded.table->stream, loaded.rows, folded.rows);
  for (std::size_t i = 0; i < loaded.derived.size(); ++i) {
    are_same = are_same && (!loaded.derived[i].fault.ok() ||
                            (folded.derived[i].fault.ok() &&
                             HaveSameStates(loaded.table->derived[i], loaded.derived[i].rows,
                                            folded.derived[i].rows)));
  }
  return are_same;
}

}  // namespace

Repairer::Repairer(Runtime& runtime, std::vector<Stream> streams)
    : runtime_(runtime),
      streams_(std::move(streams)),
      comparisons_(PlanComparisons(*runtime.main().Last(), streams_)),
      first_comparison_(Deadline::After(kRepairInterval / 2)),
      ticker_("store-repair", kRepairInterval, [this] {
        RebuildAfterLackOfMemory();
        RemovePurgedSnapshots();
        if (first_comparison_.HasPassed()) {
          CompareSnapshots();
        }
      }) {}

std::vector<Repairer::Comparison> Repairer::PlanComparisons(const View& view,
                                                            const std::vector<Stream>& streams) {
  std::vector<Comparison> comparisons;
  for (const Stream& stream : streams) {
    const TableImage& image = TableImage::In(view, stream);
    if (image.is_from_snapshot) {
      comparisons.push_back({stream, *view.Find(stream.id()), MakeTableProjection(image.table)});
    }
  }
  return comparisons;
}

void Repairer::RebuildAfterLackOfMemory() {
  const ViewPtr view = runtime_.main().Last();
  for (const Stream& stream : streams_) {
    const StreamView& state = *view->Find(stream.id());
    const absl::Status& failure = TableImage::In(*view, stream).failure;
    if (IsOutOfMemory(failure) && !absl::IsUnavailable(state.health)) {
      runtime_.main().follower().Rebuild({&state.stream, 1}, failure);
    }
  }
}

absl::Status Repairer::ReadFloors() {
  Journal& journal = runtime_.journal();
  const Deadline deadline = Deadline::After(kComparedPageTimeout);
  ASSIGN_OR_RETURN(const std::vector<StreamTail> tails, journal.Tails(deadline));
  compacted_ = Tx::kBeforeFirst;
  for (const StreamTail& tail : tails) {
    if (Raw(tail.stream) < kFirstOwnStream && tail.floor.position != Position::kBeforeFirst) {
      ASSIGN_OR_RETURN(const auto rows,
                       journal.ReadStream(tail.stream, tail.floor.position, 1, deadline));
      compacted_ = rows.empty() ? compacted_ : std::max(compacted_, rows.front().tx);
    }
  }
  return absl::OkStatus();
}

void Repairer::RemovePurgedSnapshots() {
  const ViewPtr view = runtime_.main().Last();
  if (runtime_.snapshots() == nullptr || !CheckHealthy(*view).ok()) {
    return;
  }
  if (next_look_at_floors_.HasPassed() && ReadFloors().ok()) {
    next_look_at_floors_ = Deadline::After(kFloorInterval);
  }
  Tx purged = compacted_;
  for (const Stream& stream : streams_) {
    purged = std::max(purged, TableImage::In(*view, stream).purged);
  }
  if (GUARD_AGAINST("library.purge-everywhere", purged != purged_) &&
      runtime_.snapshots()->RemoveBefore(purged).ok()) {
    purged_ = purged;
  }
}

void Repairer::CompareSnapshots() {
  for (; !comparisons_.empty(); comparisons_.pop_back()) {
    Comparison& comparison = comparisons_.back();
    const absl::StatusOr<bool> is_stale = IsStale(comparison);
    if (!is_stale.ok()) {
      return;
    }
    const Stream& table = comparison.table;
    if (GUARD("library.stale-snapshot", !*is_stale) ||
        !TableImage::In(*runtime_.main().Last(), table).is_from_snapshot) {
      Log(Severity::kInfo, "the table has the states of a replay", {{"table", table.name()}});
      continue;
    }
    Log(Severity::kError, "a snapshot has other states than a replay, so the table is rebuilt",
        {{"table", table.name()},
         {"cure", "raise StateCodec::version whenever the table's function or codec changes"}});
    runtime_.main().follower().Rebuild({&comparison.loaded.stream, 1},
                                       absl::UnavailableError("its snapshot was stale"));
    if (const absl::Status removed = runtime_.snapshots()->RemoveBefore(Tx{INT64_MAX});
        !removed.ok()) {
      Log(Severity::kWarning, "a stale snapshot could not be removed",
          {{"why", MessageOf(removed)}});
    }
  }
}

absl::StatusOr<bool> Repairer::IsStale(Comparison& comparison) {
  const StreamView& loaded = comparison.loaded;
  while (comparison.next <= loaded.position) {
    if (is_stopping_) {
      return absl::CancelledError("the store is closing");
    }
    ASSIGN_OR_RETURN(
        const std::vector<Record> page,
        runtime_.journal().ReadStream(loaded.stream, comparison.next, kComparedPageRows,
                                      Deadline::After(kComparedPageTimeout)));
    if (page.empty()) {
      return false;  // A restore has shortened the stream, and the follower sees to that.
    }
    for (const Record& record : page) {
      if (record.position <= loaded.position && !comparison.fold->Apply(record).ok()) {
        return true;
      }
    }
    comparison.next = Next(page.back().position);
  }
  return !HaveSameStates(static_cast<const TableImage&>(*loaded.image),
                         static_cast<const TableImage&>(*comparison.fold->Publish()));
}

}  // namespace engine::inline libhalo
