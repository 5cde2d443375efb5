// The reading half of SqliteJournal.

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/backend/news_page.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/sqlite/journal.h"
#include "engine/sqlite/journal_tables.h"
#include "engine/sqlite/stream_reader.h"

namespace engine::sqlite::inline libhalo {
namespace {

absl::Status CheckDeadline(Deadline deadline) {
  return deadline.HasPassed() ? absl::DeadlineExceededError("reading the journal")
                              : absl::OkStatus();
}

absl::StatusOr<const StreamTail*> TailOf(const SqliteJournal::Cut& cut, StreamId stream) {
  const auto tail = std::ranges::find(*cut, stream, &StreamTail::stream);
  if (tail == cut->end()) {
    return absl::InvalidArgumentError(
        absl::StrFormat("stream %d is not in the catalogue", Raw(stream)));
  }
  return &*tail;
}

absl::Status AddNews(StreamReader reader, NewsPage& page) {
  if (!GUARD("sqlite.below-floor", Next(reader.after) >= reader.tail.floor.position)) {
    page.Leave(reader.tail.stream);
    return absl::OkStatus();
  }
  for (bool has_room = true; has_room && !reader.IsDone();) {
    std::vector<Record> rows;
    RETURN_IF_ERROR(reader.Read(rows));
    has_room = std::ranges::all_of(rows, [&page](Record& row) { return page.Add(std::move(row)); });
  }
  return absl::OkStatus();
}

// Drops the ranges that the reader has passed, and reads on in the next one.
absl::Status ReadNeeded(StreamReader& reader, std::span<const PositionRange>& needed,
                        std::vector<Record>& rows) {
  constexpr std::uint64_t kBatchRows = 1024;
  while (!needed.empty() && needed.front().last <= reader.after) {
    needed = needed.subspan(1);
  }
  if (needed.empty()) {
    return reader.Read(rows);
  }
  reader.after = std::max(reader.after, Position{Raw(needed.front().first) - 1});
  return reader.Read(rows, std::min(Raw(needed.front().last) - Raw(reader.after), kBatchRows));
}

absl::Status ScanStream(StreamReader reader, const ScanOptions& options, const RowSink& sink,
                        Deadline deadline) {
  const auto is_later = [&](const Record& row) {
    return options.through && row.tx > *options.through;
  };
  std::span<const PositionRange> needed = options.NeededOf(reader.tail.stream);
  for (std::vector<Record> rows; !reader.IsDone(); rows.clear()) {
    RETURN_IF_ERROR(CheckDeadline(deadline));
    const absl::Status status = ReadNeeded(reader, needed, rows);
    const auto end = std::ranges::find_if(rows, is_later);
    if (end != rows.begin()) {
      RETURN_IF_ERROR(sink({rows.begin(), end}));
    }
    if (end != rows.end()) {
      break;
    }
    if (absl::IsDataLoss(status) && options.on_damage) {
      options.on_damage(reader.tail.stream, status);
      break;
    }
    RETURN_IF_ERROR(status);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status SqliteJournal::ReadCut(
    const Cursors& after, Deadline deadline,
    const std::function<absl::Status(Connection&, const Cut&)>& work) {
  // A compaction shows in the file a moment before it shows in the cut.
  constexpr int kAttempts = 100;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    RETURN_IF_ERROR(CheckDeadline(deadline));
    const Cut tails = cut();
    bool is_current = true;
    RETURN_IF_ERROR(database_.Read([&](Connection& reader) {
      for (const StreamCursor& cursor : after) {
        ASSIGN_OR_RETURN(const StreamTail* tail, TailOf(tails, cursor.stream));
        if (cursor.position < tail->position) {
          ASSIGN_OR_RETURN(const Floor floor, ReadFloor(reader, cursor.stream));
          is_current = is_current && floor == tail->floor;
        }
      }
      return is_current ? work(reader, tails) : absl::OkStatus();
    }));
    if (is_current) {
      return absl::OkStatus();
    }
    RETURN_IF_ERROR(Refresh(deadline));
  }
  return absl::UnavailableError("the floors of the journal changed at every attempt to read it");
}

absl::StatusOr<News> SqliteJournal::ReadAfter(const Cursors& after, Deadline deadline) {
  const Cut known = cut();
  bool has_news = false;
  for (const StreamCursor& cursor : after) {
    ASSIGN_OR_RETURN(const StreamTail* tail, TailOf(known, cursor.stream));
    has_news = has_news || cursor.position < tail->position;
  }
  NewsPage page(after);
  const auto read = [&](Connection& connection, const Cut& tails) {
    for (const StreamCursor& cursor : after) {
      RETURN_IF_ERROR(AddNews({connection, **TailOf(tails, cursor.stream), cursor.position}, page));
    }
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(has_news ? ReadCut(after, deadline, read) : absl::OkStatus());
  News news = std::move(page).Finish();
  news.origin = {"file"};
  return news;
}

absl::StatusOr<std::vector<Record>> SqliteJournal::ReadStream(StreamId stream, Position from,
                                                              int limit, Deadline deadline) {
  const Position after{std::max<std::uint64_t>(Raw(from), 1) - 1};
  std::vector<Record> rows;
  const auto read = [&](Connection& connection, const Cut& tails) {
    StreamReader reader{connection, **TailOf(tails, stream), after};
    for (std::size_t bytes = 0, counted = 0;
         !reader.IsDone() && std::ssize(rows) < limit && bytes < kNewsPageBytes;) {
      RETURN_IF_ERROR(reader.Read(rows, limit - rows.size()));
      for (; counted < rows.size(); ++counted) {
        bytes += rows[counted].payload.size();
      }
    }
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(ReadCut({{stream, after}}, deadline, read));
  return rows;
}

absl::StatusOr<std::vector<StreamTail>> SqliteJournal::Tails(Deadline deadline) {
  RETURN_IF_ERROR(CheckDeadline(deadline));
  // Readers never wait for a commit, which refreshes the tails itself.
  if (absl::Status status = Refresh(Deadline::After({})); absl::IsDataLoss(status)) {
    return status;
  }
  return *cut();
}

absl::Status SqliteJournal::Scan(const ScanOptions& options, const RowSink& sink,
                                 Deadline deadline) {
  return ReadCut(options.after, deadline, [&](Connection& connection, const Cut& tails) {
    if (options.on_tails) {
      RETURN_IF_ERROR(options.on_tails(*tails));
    }
    for (const StreamCursor& cursor : options.after) {
      const StreamReader reader{connection, **TailOf(tails, cursor.stream), cursor.position,
                                !options.on_damage};
      RETURN_IF_ERROR(ScanStream(reader, options, sink, deadline));
    }
    return absl::OkStatus();
  });
}

}  // namespace engine::sqlite::inline libhalo
