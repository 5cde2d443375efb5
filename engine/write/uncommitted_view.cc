#include "engine/write/uncommitted_view.h"

#include <algorithm>
#include <utility>

namespace engine::inline libhalo {

bool UncommittedView::Advance(std::span<const Record> rows) {
  for (const Record& row : rows.subspan(std::exchange(folded_, rows.size()))) {
    const auto stream = std::ranges::find(view_.streams, row.stream, &StreamView::stream);
    if (stream == view_.streams.end()) {
      continue;
    }
    auto& fork = forks_[static_cast<std::size_t>(stream - view_.streams.begin())];
    if (fork == nullptr && stream->health.ok()) {
      fork = stream->image->Fork();
    }
    if (fork == nullptr || !fork->Apply(row).ok()) {
      return false;
    }
    stream->image = nullptr;
    stream->position = row.position;
    stream->digest = row.digest;
    view_.tx = stream->tx = row.tx;
    view_.at = stream->at = row.at;
  }
  for (std::size_t i = 0; i < forks_.size(); ++i) {
    if (view_.streams[i].image == nullptr) {
      view_.streams[i].image = forks_[i]->Publish();
    }
  }
  return true;
}

}  // namespace engine::inline libhalo
