#include "engine/store/lost_writes.h"

#include "engine/state/lineage.h"
#include "engine/store/own_streams.h"

namespace engine::inline libhalo {
namespace {

constexpr std::size_t kRememberedHistories = 100;

}  // namespace

bool IsWholeOwnHistory(const View& view) {
  return view.refusal.ok() && view.Whole().ok();
}

bool HasLost(const View& present, const View& end) {
  const Lineage& ours = Lineage::In(present, kOwnLineageStream);
  const Lineage& theirs = Lineage::In(end, kOwnLineageStream);
  return ours.newest().store_id == theirs.newest().store_id && !ours.IsLaterCloneThan(theirs) &&
         FindFork(end, present, kOwnLineageStream).latest < end.tx;
}

absl::StatusOr<View> ReadEndOfHistory(const SnapshotDirectory& directory, const std::string& name) {
  ASSIGN_OR_RETURN(const SnapshotHeader header, directory.ReadHeader(name));
  const auto lineage = MakeLineageProjection({.stream = kOwnLineageStream});
  RETURN_IF_ERROR(directory.LoadStream(name, *lineage));
  View end;
  end.tx = header.tx;
  for (const SavedStream& saved : header.streams) {
    StreamView& stream = end.streams.emplace_back();
    stream.stream = saved.cursor.stream;
    stream.position = saved.cursor.position;
    stream.digest = saved.cursor.digest;
    stream.tx = saved.tx;
    stream.at = saved.at;
    stream.fold_version = saved.fold_version;
    stream.image = stream.stream == kOwnLineageStream ? lineage->Publish() : nullptr;
    end.at = std::max(end.at, saved.at);
  }
  return end;
}

void LostHistories::Remember(const View& dropped) {
  if (!IsWholeOwnHistory(dropped)) {
    return;
  }
  View end = dropped;
  for (StreamView& stream : end.streams) {
    if (stream.stream != kOwnLineageStream) {
      stream.image = nullptr;
    }
  }
  const MutexLock lock(mutex_);
  ends_.push_back(std::move(end));
  if (ends_.size() > kRememberedHistories) {
    ends_.pop_front();
  }
}

std::vector<LostWrites> LostHistories::Compare(const View& present,
                                               const std::vector<Stream>& streams) const {
  std::vector<LostWrites> losses;
  if (!IsWholeOwnHistory(present)) {
    return losses;
  }
  const MutexLock lock(mutex_);
  for (const View& end : ends_) {
    if (!HasLost(present, end)) {
      continue;
    }
    const Tx kept = FindFork(end, present, kOwnLineageStream).latest;
    LostWrites lost{.after = kept, .last = end.tx, .last_at = end.at};
    for (const Stream& stream : streams) {
      const StreamView* last = end.Find(stream.id());
      if (Raw(stream.id()) < kFirstOwnStream && last != nullptr && last->tx > kept) {
        lost.streams.push_back(stream.name());
      }
    }
    if (!lost.streams.empty()) {
      losses.push_back(std::move(lost));
    }
  }
  return losses;
}

}  // namespace engine::inline libhalo
