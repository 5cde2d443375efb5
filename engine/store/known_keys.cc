#include "engine/store/known_keys.h"

#include <algorithm>

#include "engine/backend/reader.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/store/lost_writes.h"
#include "engine/store/own_streams.h"
#include "engine/tables/table_image.h"

namespace engine::inline libhalo {
namespace {

// The files are snapshots of this lane.
constexpr char kKeyIdsLane[] = "key-ids";
constexpr std::uint32_t kKeyIdsVersion = 1;

struct KeyIds final : ProjectionImage {
  std::uint64_t StateDigest() const override { return ids.size(); }
  absl::Status Save(const StatePartSink& sink) const override {
    std::string part;
    for (const std::uint64_t id : ids) {
      AppendU64(id, part);
      RETURN_IF_ERROR(part.size() < kMaxRecordBytes ? absl::OkStatus()
                                                    : sink(std::exchange(part, {})));
    }
    return part.empty() ? absl::OkStatus() : sink(part);
  }

  std::vector<std::uint64_t> ids;  // They ascend.
};

// It only loads a saved image.
class KeyIdsLoader final : public Projection {
 public:
  explicit KeyIdsLoader(StreamId stream) : stream_(stream) {}

  StreamId stream() const override { return stream_; }
  std::uint32_t fold_version() const override { return kKeyIdsVersion; }
  absl::Status Apply(const Record& /*record*/) override {
    return absl::DataLossError("the ids of keys are not folded");
  }
  std::shared_ptr<const ProjectionImage> Publish() override { return image_; }
  absl::Status Load(std::string_view part) override {
    for (; part.size() >= kPersonKeyIdBytes; part.remove_prefix(kPersonKeyIdBytes)) {
      image_->ids.push_back(ReadU64(part));
    }
    return absl::OkStatus();
  }
  void Reset() override { image_ = std::make_shared<KeyIds>(); }

 private:
  const StreamId stream_;
  std::shared_ptr<KeyIds> image_ = std::make_shared<KeyIds>();
};

// REQUIRES: the row is not stopped.
const std::string& PersonKeyIn(const TableRow& row) {
  return *static_cast<const std::string*>(row.state.get());
}

absl::StatusOr<View> ReadKeyIds(const SnapshotDirectory& directory, const std::string& name) {
  ASSIGN_OR_RETURN(View end, ReadEndOfHistory(directory, name));
  std::erase_if(end.streams, [](const StreamView& stream) {
    return stream.stream != kOwnLineageStream && stream.fold_version != kKeyIdsVersion;
  });
  for (StreamView& stream : end.streams) {
    if (stream.stream != kOwnLineageStream) {
      KeyIdsLoader loader(stream.stream);
      RETURN_IF_ERROR(directory.LoadStream(name, loader));
      stream.image = loader.Publish();
    }
  }
  return end;
}

// Returns the position up to which `end` has certainly seen the table's rows of `present`.
absl::StatusOr<Position> LastSharedPosition(Journal& journal, const View& end, const View& present,
                                            StreamId table, Deadline deadline) {
  const StreamView& theirs = *end.Find(table);
  const StreamView& ours = *present.Find(table);
  const Position last = std::min(theirs.position, ours.position);
  if (last == Position::kBeforeFirst) {
    return last;
  }
  const Tx fork = FindFork(end, present, kOwnLineageStream).proven;
  // The time is a second proof, because rows that somebody has deleted by hand leave no fork.
  const auto is_shared = [&](const Record& row) { return row.tx <= fork && row.at <= theirs.at; };
  ASSIGN_OR_RETURN(const std::optional<Record> row,
                   FindLastRow(journal, table, {Position{1}, last}, deadline, is_shared));
  ASSIGN_OR_RETURN(const bool is_same,
                   HasCursor(journal, {table, ours.position, ours.digest}, deadline));
  if (!is_same) {
    return MarkedAsHistoryChanged("the store's history has changed again");
  }
  return row ? row->position : Position::kBeforeFirst;
}

}  // namespace

// A stopped row has no key, and would look erased. So its table is left out.
View KnownKeys::WithOnlyIds(const View& view) const {
  View end{.tx = view.tx, .at = view.at, .streams = {*view.Find(kOwnLineageStream)}};
  for (const Stream& table : tables_) {
    const TableImage& image = TableImage::In(view, table);
    if (!view.Find(table.id())->health.ok() || !image.stopped.empty()) {
      continue;
    }
    const auto ids = std::make_shared<KeyIds>();
    ids->ids.reserve(image.rows_in_memory().size());
    for (const TableRowPtr& row : image.rows_in_memory()) {
      ids->ids.push_back(ReadU64(PersonKeyIn(*row)));
    }
    std::ranges::sort(ids->ids);
    StreamView& stream = end.streams.emplace_back(*view.Find(table.id()));
    stream.fold_version = kKeyIdsVersion;
    stream.image = ids;
  }
  std::ranges::sort(end.streams, {}, &StreamView::stream);
  return end;
}

void KnownKeys::Remember(const View& dropped) {
  if (!tables_.empty() && IsWholeOwnHistory(dropped)) {
    auto history = std::make_shared<History>(History{WithOnlyIds(dropped)});
    const MutexLock lock(mutex_);
    histories_.push_back(std::move(history));
  }
}

KnownKeys::Histories KnownKeys::histories() const {
  const MutexLock lock(mutex_);
  return histories_;
}

bool KnownKeys::remembers_any() const {
  return !histories().empty();
}

std::vector<View> KnownKeys::Load(const SnapshotDirectory& directory) {
  std::vector<std::string> names =
      directory.ListLost(kKeyIdsLane).value_or(std::vector<std::string>());
  std::erase_if(names, [](const std::string& name) { return name.ends_with(".tmp"); });
  for (const Tx tx : directory.List(kKeyIdsLane).value_or(std::vector<Tx>())) {
    names.push_back(SnapshotDirectory::NameOf(kKeyIdsLane, tx));
  }
  std::vector<View> ends;
  for (const std::string& name : names) {
    const absl::StatusOr<View> end = ReadKeyIds(directory, name);
    if (!end.ok()) {
      Log(Severity::kWarning, "the erasures that a file knows cannot be read",
          {{"file", directory.path() + "/" + name}, {"why", end.status().ToString()}});
      continue;
    }
    ends.push_back(*end);
    const bool is_saved = name.ends_with(SnapshotDirectory::kDroppedEnding);
    const MutexLock lock(mutex_);
    histories_.push_back(std::make_shared<History>(History{*end, is_saved}));
  }
  return ends;
}

// A lost history is kept for good, because a later restore may bring back other keys that it
// erased.
absl::Status KnownKeys::Save(const SnapshotDirectory& directory, const View& present) {
  const MutexLock saving(saving_);
  for (const std::shared_ptr<History>& history : histories()) {
    if (!history->is_saved && HasLost(present, history->end)) {
      RETURN_IF_ERROR(directory.SaveDropped(kKeyIdsLane, history->end));
      history->is_saved = true;
    }
  }
  RETURN_IF_ERROR(directory.Save(kKeyIdsLane, WithOnlyIds(present)));
  return directory.RemoveBefore(kKeyIdsLane, present.tx);
}

// Absence alone proves nothing. The history must once have had the key's row.
absl::StatusOr<std::map<std::string, std::string>> KnownKeys::FindErased(Journal& journal,
                                                                         const View& present,
                                                                         const Stream& table,
                                                                         Deadline deadline) const {
  std::map<std::string, std::string> erased;
  for (const std::shared_ptr<History>& history : histories()) {
    const View& end = history->end;
    if (end.Find(table.id()) == nullptr || !HasLost(present, end)) {
      continue;
    }
    const auto& kept = static_cast<const KeyIds&>(*end.Find(table.id())->image).ids;
    ASSIGN_OR_RETURN(const Position shared,
                     LastSharedPosition(journal, end, present, table.id(), deadline));
    for (const TableRowPtr& row : TableImage::In(present, table).rows_in_memory()) {
      if (GUARD("library.shared-keys-only", row->position <= shared) && row->fault.ok() &&
          !std::ranges::binary_search(kept, ReadU64(PersonKeyIn(*row)))) {
        erased[row->key] = PersonKeyIn(*row).substr(0, kPersonKeyIdBytes);
      }
    }
  }
  return erased;
}

}  // namespace engine::inline libhalo
