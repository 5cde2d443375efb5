#include "engine/state/history.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "engine/backend/reader.h"
#include "engine/backend/row_damage.h"
#include "engine/backend/stream_name.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"

namespace engine::inline libhalo {
namespace {

// What the store has at the position of a cursor.
struct Compared {
  StreamCursor ours;
  std::optional<Digest> theirs;  // Empty: nothing.
  bool compacted = false;        // The store was compacted past it: nothing can be said.
  bool Differs() const { return !theirs.has_value() || *theirs != ours.digest; }
};

std::optional<Digest> DigestAt(const News& news, const StreamCursor& cursor) {
  const auto row = std::ranges::find_if(news.rows, [&](const Record& record) {
    return record.stream == cursor.stream && record.position == cursor.position;
  });
  return row == news.rows.end() ? std::nullopt : std::optional(row->digest);
}

StreamCursor Before(StreamCursor cursor) {
  cursor.position = Position{Raw(cursor.position) - 1};
  cursor.digest = Digest::kEmpty;
  return cursor;
}

// One page that begins with the rows at the cursors. A page that was cut may lack some of them:
// those streams are asked for alone. Empty when another life answers meanwhile.
absl::StatusOr<std::optional<std::vector<Compared>>> Compare(Journal& journal,
                                                             const Cursors& cursors,
                                                             Deadline deadline, Origin& origin) {
  Cursors after;
  std::vector<Compared> compared;
  for (const StreamCursor& cursor : cursors) {
    if (cursor.position != Position::kBeforeFirst) {
      after.push_back(Before(cursor));
      compared.push_back({.ours = cursor, .theirs = std::nullopt});
    }
  }
  ASSIGN_OR_RETURN(const News news, journal.ReadAfter(after, deadline));
  origin = news.origin;
  for (Compared& stream : compared) {
    stream.theirs = DigestAt(news, stream.ours);
    stream.compacted =
        std::ranges::find(news.compacted, stream.ours.stream) != news.compacted.end();
    if (stream.theirs.has_value() || news.complete || stream.compacted) {
      continue;
    }
    ASSIGN_OR_RETURN(const News alone, journal.ReadAfter({Before(stream.ours)}, deadline));
    if (alone.origin != origin) {
      return std::nullopt;
    }
    stream.theirs = DigestAt(alone, stream.ours);
  }
  return compared;
}

void Tell(const Journal& journal, Follower& follower, const Compared& stream,
          const Origin& origin) {
  follower.CountHistoryChange();
  ReportHistoryChange(NameInCatalogue(journal.catalogue(), stream.ours.stream), stream.ours,
                      stream.theirs, origin);
}

// A stream stops, as if it were damaged, when rows that we know were replaced before we looked and
// the news goes on behind them. The row at its cursor tells: it is ours still, or another one.
absl::Status CheckStopped(Journal& journal, Follower& follower, const View& view,
                          std::span<const StreamTail> tails, Deadline deadline) {
  for (const StreamView& stream : view.streams) {
    const auto tail = std::ranges::find(tails, stream.stream, &StreamTail::stream);
    if (!absl::IsDataLoss(stream.health) || stream.position == Position::kBeforeFirst ||
        tail == tails.end() || stream.position < tail->floor.position) {
      continue;
    }
    const absl::StatusOr<Record> row = ReadRowAt(journal, stream.stream, stream.position, deadline);
    if (absl::IsDataLoss(row.status()) || absl::IsOutOfRange(row.status())) {
      continue;  // The row cannot tell, so the stream stays stopped.
    }
    RETURN_IF_ERROR(IsHistoryChanged(row.status()) ? absl::OkStatus() : row.status());
    const Compared compared{.ours = {stream.stream, stream.position, stream.digest},
                            .theirs = row.ok() ? std::optional(row->digest) : std::nullopt};
    if (!GUARD("history.stopped", !compared.Differs())) {
      Tell(journal, follower, compared, {});
      const StreamId streams[] = {stream.stream};
      follower.RebuildDiverged(streams);
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ConfirmHistory(Journal& journal, Follower& follower, Deadline deadline) {
  while (true) {
    const Cursors cursors = follower.cursors();
    Origin origin;
    ASSIGN_OR_RETURN(const auto compared, Compare(journal, cursors, deadline, origin));
    if (!compared.has_value()) {
      continue;
    }
    std::vector<StreamId> differing;
    for (const Compared& stream : *compared) {
      if (!GUARD("history.digests", !stream.Differs())) {
        differing.push_back(stream.ours.stream);
      }
    }
    if (!follower.Adopt(origin, cursors, differing)) {
      continue;
    }
    for (const Compared& stream : *compared) {
      // What was only compacted is read anew, and no cause for alarm.
      if (std::ranges::find(differing, stream.ours.stream) != differing.end() &&
          !stream.compacted) {
        Tell(journal, follower, stream, origin);
      }
    }
    return absl::OkStatus();
  }
}

absl::Status CheckHeads(Journal& journal, std::span<Follower* const> followers, Deadline deadline) {
  std::vector<ViewPtr> views;  // From before the store is asked: it can only be further then.
  for (const Follower* follower : followers) {
    views.push_back(follower->view());
  }
  ASSIGN_OR_RETURN(const std::vector<StreamTail> tails, journal.Tails(deadline));
  for (std::size_t i = 0; i < followers.size(); ++i) {
    const Cursors cursors = views[i]->cursors();
    const bool differs = std::ranges::any_of(cursors, [&](const StreamCursor& cursor) {
      const auto tail = std::ranges::find(tails, cursor.stream, &StreamTail::stream);
      return tail != tails.end() &&
             (tail->position < cursor.position ||
              (tail->position == cursor.position && tail->digest != cursor.digest));
    });
    if (!GUARD("history.heads", !differs)) {
      followers[i]->Doubt();
    }
    RETURN_IF_ERROR(CheckStopped(journal, *followers[i], *views[i], tails, deadline));
  }
  return absl::OkStatus();
}

}  // namespace engine::inline libhalo
