#include "api/feed/key_history.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "engine/backend/stream_walk.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/resources/image.h"
#include "projections/statuses/image.h"
#include "projections/statuses/renewal.h"
#include "schemas/streams.h"

namespace api {
namespace {

constexpr std::size_t kCachedStateBytes = std::size_t{8} << 20;
// An entry and its place in the cache take about this much beside the record.
constexpr std::size_t kCachedStateOverhead = 512;
constexpr std::uint64_t kOlderRowsAtOnce = 512;

engine::Deadline HistoryReadDeadline() {
  return engine::Deadline::After(std::chrono::seconds(10));
}

bool IsAdapterReport(const engine::Record& row) {
  return row.stream == schemas::kStatusesStream && !projections::StatusKey(row.key).adapter.empty();
}

engine::Position PositionLeftBy(const engine::Record& row) {
  return (row.flags & engine::kTombstone) == 0 ? row.position : engine::Position::kBeforeFirst;
}

absl::Status ViewHasOtherHistory() {
  return absl::UnavailableError("the store and this replica's view have different histories");
}

absl::Status EarlierStateCompacted() {
  return absl::OutOfRangeError("compaction has removed an earlier state of a resource");
}

}  // namespace

void KeyHistory::Clear() {
  image_ = nullptr;
  digests_.clear();
  positions_ = {};
  cache_.clear();
  cache_order_.clear();
  cache_bytes_ = 0;
}

std::uint64_t KeyHistory::SpanTo(const engine::View& view) const {
  return image_ == nullptr ? 0 : engine::Raw(view.Find(stream_)->position) - low();
}

void KeyHistory::StartAt(const engine::StreamView& view) {
  Clear();
  image_ = view.image;
  high_ = {stream_, view.position, view.digest};
  known_from_ = view.tx;
}

absl::StatusOr<bool> KeyHistory::Cover(const engine::View& view, engine::Tx first,
                                       engine::Deadline turn) {
  const engine::StreamView& newest = *view.Find(stream_);
  if (image_ == nullptr) {
    StartAt(newest);
  }
  while (high_.position < newest.position) {
    absl::Status read = ReadNewer();
    if (IsHistoryGone(read)) {
      StartAt(newest);  // The index is too old to go on from. That says nothing about the caller.
    } else if (!read.ok()) {
      return read;
    } else if (high_.position < newest.position && turn.HasPassed()) {
      return false;
    }
  }
  image_ = newest.image;
  while (known_from_ > first) {
    ASSIGN_OR_RETURN(const bool has_more, ReadOlder());
    if (!has_more) {
      break;
    }
    if (known_from_ > first && turn.HasPassed()) {
      return false;
    }
  }
  return true;
}

absl::Status KeyHistory::ReadNewer() {
  if (const RecentPtr recent = InMemory(engine::Raw(high_.position) + 1)) {
    return Append(recent->record);
  }
  ASSIGN_OR_RETURN(const std::vector<engine::Record> rows,
                   backlogs_.Read({high_}, store_.recent().generation(), HistoryReadDeadline()));
  for (const engine::Record& row : rows) {
    RETURN_IF_ERROR(Append(row));
  }
  return rows.empty() ? ViewHasOtherHistory() : absl::OkStatus();
}

absl::Status KeyHistory::Append(const engine::Record& row) {
  if (row.digest != engine::ChainDigest(high_.digest, row)) {
    return engine::MarkedAsHistoryChanged("the history has diverged");
  }
  if (digests_.empty()) {
    oldest_row_ = row;
  }
  digests_.push_back(row.digest);
  high_ = {stream_, row.position, row.digest};
  if (IsAdapterReport(row)) {
    return absl::OkStatus();
  }
  auto& positions = positions_[row.key];
  positions.emplace(engine::Tx::kBeforeFirst, row.previous);
  positions[row.tx] = PositionLeftBy(row);
  if (projections::IsRenewal(row)) {
    RETURN_IF_ERROR(RememberFromImage(std::string(projections::StatusKey(row.key).resource_id)));
  }
  return RememberFromImage(row.key);
}

// The next image lacks the replaced state. Keeping it saves live watches a query.
absl::Status KeyHistory::RememberFromImage(const std::string& key) {
  const KeyState replaced = InImage(key);
  if (replaced.position == engine::Position::kBeforeFirst || cache_.contains(replaced.position)) {
    return absl::OkStatus();
  }
  engine::Record before;
  before.key = key;
  before.position = replaced.position;
  if (replaced.renewal != nullptr) {
    before.payload = engine::Payload(schemas::EncodeRenewal(replaced.renewal->packed()));
  } else {
    before.payload = replaced.resource != nullptr ? replaced.resource->payload()
                                                  : replaced.conditions->payload();
  }
  return Remember(before, replaced.is_renewed).status();
}

// Returns false if compaction has removed the next older record.
absl::StatusOr<bool> KeyHistory::ReadOlder() {
  const std::uint64_t last = low();
  if (const RecentPtr recent = InMemory(last)) {
    RETURN_IF_ERROR(Prepend(recent->record));
    return true;
  }
  std::vector<engine::Record> rows;
  engine::StreamWalk walk(store_.journal(),
                          {.stream = stream_,
                           .after = {engine::Position{last - std::min(last, kOlderRowsAtOnce)}},
                           .last = {engine::Position{last}},
                           .passes_gap = engine::AnyGap});
  const auto keep = [&rows](const engine::Record& row) {
    rows.emplace_back(row).payload = {};
    return true;
  };
  RETURN_IF_ERROR(engine::UnavailableIfHistoryChanged(walk.ForEach(HistoryReadDeadline(), keep)));
  for (auto row = rows.rbegin(); row != rows.rend(); ++row) {
    if (engine::Raw(row->position) == low()) {
      RETURN_IF_ERROR(Prepend(*row));
    }
  }
  return low() < last;
}

absl::Status KeyHistory::Prepend(const engine::Record& row) {
  const bool is_linked = digests_.empty()
                             ? row.digest == high_.digest
                             : engine::ChainDigest(row.digest, oldest_row_) == digests_.front();
  if (!is_linked) {
    return ViewHasOtherHistory();
  }
  digests_.push_front(row.digest);
  oldest_row_ = row;
  known_from_ = low() == 0 ? engine::Tx::kBeforeFirst : row.tx;
  if (!IsAdapterReport(row)) {
    auto& positions = positions_[row.key];
    positions.emplace(row.tx, PositionLeftBy(row));
    positions[engine::Tx::kBeforeFirst] = row.previous;
  }
  return absl::OkStatus();
}

RecentPtr KeyHistory::InMemory(std::uint64_t position) const {
  const engine::StreamCursor before{stream_, engine::Position{position - 1}, {}};
  return store_.recent().Next({before}).record;
}

KeyState KeyHistory::InImage(const std::string& key) const {
  KeyState state;
  if (stream_ == schemas::kResourcesStream) {
    if (const auto* entry = static_cast<const projections::ResourcesImage&>(*image_).Find(key)) {
      state.position = entry->position();
      state.resource = {image_, entry};
    }
    return state;
  }
  const auto& statuses = static_cast<const projections::StatusesImage&>(*image_);
  const projections::StatusKey parts(key);
  const projections::RenewalEntry* renewal = statuses.FindRenewal(parts.resource_id);
  if (parts.is_renewal && renewal != nullptr) {
    state.position = renewal->position();
    state.renewal = {image_, renewal};
  } else if (const auto* entry = statuses.Find(key)) {
    state.position = entry->position();
    state.conditions = {image_, entry};
    state.is_renewed = renewal != nullptr && renewal->Unpack().conditions == entry->position();
  }
  return state;
}

absl::Status KeyHistory::Offer(const engine::Record& row) {
  const std::uint64_t position = engine::Raw(row.position);
  if (position <= low()) {
    return EarlierStateCompacted();
  }
  if (row.position > high_.position || digests_[position - low() - 1] != row.digest) {
    return ViewHasOtherHistory();
  }
  if (IsAdapterReport(row) || PositionLeftBy(row) == engine::Position::kBeforeFirst) {
    return absl::OkStatus();
  }
  return cache_.contains(row.position) ? absl::OkStatus() : Remember(row).status();
}

absl::StatusOr<KeyState> KeyHistory::Remember(const engine::Record& row, bool is_renewed) {
  KeyState state{.position = row.position, .is_renewed = is_renewed};
  if (stream_ == schemas::kResourcesStream) {
    ASSIGN_OR_RETURN(const auto* table, schemas::DecodeAs<schemas::Resource>(row.payload));
    const std::string& kind = *kinds_.emplace(schemas::Text(table->kind())).first;
    state.resource = projections::ResourceEntry::Make(row, *table, kind, paths_);
  } else if (projections::StatusKey(row.key).is_renewal) {
    ASSIGN_OR_RETURN(const auto* table, schemas::DecodeAs<schemas::StatusRenewal>(row.payload));
    RETURN_IF_ERROR(schemas::UnpackRenewal(schemas::PackedIn(*table)).status());
    state.renewal = std::make_shared<const projections::RenewalEntry>(row, *table);
  } else {
    ASSIGN_OR_RETURN(const auto* table, schemas::DecodeAs<schemas::ResourceStatus>(row.payload));
    state.conditions = std::make_shared<const projections::StatusEntry>(row, *table);
  }
  const std::size_t bytes = row.payload.size() + kCachedStateOverhead;
  if (cache_.insert_or_assign(row.position, Cached{state, bytes}).second) {
    cache_order_.push_back(row.position);
    cache_bytes_ += bytes;
  }
  while (cache_bytes_ > kCachedStateBytes) {
    cache_bytes_ -= cache_.extract(cache_order_.front()).mapped().bytes;
    cache_order_.pop_front();
  }
  return state;
}

absl::StatusOr<KeyState> KeyHistory::StateAt(const std::string& key, engine::Tx tx) {
  if (tx < known_from_) {
    return EarlierStateCompacted();
  }
  const auto changed = positions_.find(key);
  if (GUARD_AGAINST("watch.state-then", changed != positions_.end())) {
    return LoadState(key, std::prev(changed->second.upper_bound(tx))->second);
  }
  return InImage(key);
}

absl::StatusOr<KeyState> KeyHistory::ConditionsAt(const std::string& id, engine::Tx tx) {
  ASSIGN_OR_RETURN(KeyState state, StateAt(id, tx));
  if (state.conditions == nullptr) {
    return state;
  }
  ASSIGN_OR_RETURN(const KeyState shared, StateAt(projections::RenewalKey(id), tx));
  const auto renewal = shared.renewal == nullptr ? schemas::Renewal() : shared.renewal->Unpack();
  if (GUARD("watch.times-then", renewal.conditions != state.position)) {
    return GUARD("watch.stored-times", !state.is_renewed) ? state : LoadStored(id, state.position);
  }
  engine::Record renewed;
  renewed.payload =
      projections::WithUpdatedTimes(state.conditions->payload(), renewal.last_updated_times);
  ASSIGN_OR_RETURN(const auto* table, schemas::DecodeAs<schemas::ResourceStatus>(renewed.payload));
  state.conditions = std::make_shared<const projections::StatusEntry>(renewed, *table);
  return state;
}

absl::StatusOr<KeyState> KeyHistory::LoadState(const std::string& key, engine::Position position) {
  if (position == engine::Position::kBeforeFirst) {
    return KeyState();
  }
  if (const auto cached = cache_.find(position); cached != cache_.end()) {
    return cached->second.state;
  }
  if (KeyState newest = InImage(key); newest.position == position) {
    return newest;
  }
  return LoadStored(key, position);
}

absl::StatusOr<KeyState> KeyHistory::LoadStored(const std::string& key, engine::Position position) {
  if (const RecentPtr recent = InMemory(engine::Raw(position))) {
    return Remember(recent->record);
  }
  ASSIGN_OR_RETURN(const engine::Record row,
                   engine::UnavailableIfHistoryChanged(engine::ReadRowAt(
                       store_.journal(), stream_, position, HistoryReadDeadline())));
  if (row.key != key) {
    return ViewHasOtherHistory();
  }
  return Remember(row);
}

}  // namespace api
