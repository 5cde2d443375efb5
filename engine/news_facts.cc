#include "engine/news_facts.h"

#include <algorithm>

#include "engine/base/guard.h"

namespace engine {
namespace {

// The follower makes the same checks, and reports the damage.
bool Continues(const Record& row, const StreamView& stream) {
  return row.position == Next(stream.position) && row.previous < row.position &&
         row.tx >= stream.tx && row.at >= stream.at && row.checksum == RowChecksum(row) &&
         row.digest == ChainDigest(stream.digest, row.checksum);
}

bool NoteStream(StreamView stream, const LockedState& state, Footprint& changes) {
  const Position folded = stream.position;
  for (const Record& row :
       std::ranges::equal_range(state.news.rows, stream.stream, {}, &Record::stream)) {
    if (row.position <= folded) {
      continue;
    }
    if (!GUARD("news-facts.sound", Continues(row, stream)) ||
        !GUARD("news-facts.known", stream.image->NoteChanges(row, changes))) {
      return false;
    }
    stream.position = row.position;
    stream.digest = row.digest;
    stream.tx = row.tx;
    stream.at = row.at;
  }
  const auto tail = std::ranges::find(state.tails, stream.stream, &StreamTail::stream);
  return tail != state.tails.end() && GUARD("news-facts.tails", tail->position == stream.position &&
                                                                    tail->digest == stream.digest);
}

}  // namespace

std::optional<ChangedFacts> FactsOfNews(const View& view, const LockedState& state) {
  const News& news = state.news;
  if (news.rows.empty() || !news.complete || !news.compacted.empty() || view.is_recovering) {
    return std::nullopt;
  }
  Footprint changes;
  for (const StreamView& stream : view.streams) {
    if (!stream.health.ok() || !NoteStream(stream, state, changes)) {
      return std::nullopt;
    }
  }
  ChangedFacts facts;
  facts.Add(changes);
  return facts;
}

}  // namespace engine
