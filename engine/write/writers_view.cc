#include "engine/write/writers_view.h"

#include <algorithm>
#include <iterator>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/state/history.h"

namespace engine::inline libhalo {

News OwnNews(const std::vector<Record>& rows, const LockedState& state) {
  News news;
  news.origin = state.news.origin;
  news.rows.reserve(rows.size());
  for (const StreamTail& tail : state.tails) {
    const std::size_t before = news.rows.size();
    std::ranges::copy_if(rows, std::back_inserter(news.rows),
                         [&tail](const Record& row) { return row.stream == tail.stream; });
    if (news.rows.size() > before) {
      news.after.push_back({tail.stream, tail.position, tail.digest});
    }
  }
  return news;
}

absl::Status CheckTails(const View& view, const LockedState& state) {
  for (const StreamView& stream : view.streams) {
    const auto tail = std::ranges::find(state.tails, stream.stream, &StreamTail::stream);
    if (tail == state.tails.end()) {
      return absl::DataLossError(
          absl::StrFormat("the store does not know stream %d", Raw(stream.stream)));
    }
    if (stream.health.ok() && !GUARD("committer.tails", tail->position == stream.position &&
                                                            tail->digest == stream.digest)) {
      return absl::DataLossError(absl::StrFormat("stream %d ends at %d in the store, at %d here",
                                                 Raw(stream.stream), Raw(tail->position),
                                                 Raw(stream.position)));
    }
  }
  return absl::OkStatus();
}

absl::Status CatchUpFully(Journal& journal, Follower& follower, Deadline deadline) {
  for (bool is_complete = false; !is_complete;) {
    RETURN_IF_ERROR(follower.FoldBacklog(journal, deadline).status());
    ASSIGN_OR_RETURN(const News news, journal.ReadAfter(follower.cursors(), deadline));
    is_complete = !follower.Deliver(news) || news.complete;
  }
  return absl::OkStatus();
}

void ConfirmAnew(Journal& journal, Follower& follower, Deadline patience) {
  follower.Doubt();
  if (const absl::Status confirmed = ConfirmHistory(journal, follower, patience); !confirmed.ok()) {
    Log(Severity::kWarning, "history not confirmed", {{"error", confirmed.ToString()}});
  }
}

}  // namespace engine::inline libhalo
