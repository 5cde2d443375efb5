// PageCache keeps the pages that subscribers have read from the journal, so that each record is
// read about once. The library's subscriptions use one, and so do the server's watches.
//
// After a commit, all subscribers at the end of a stream want the same rows. One of them reads
// those, and the others wait for it. A subscriber of several streams takes only a part of each
// stream's page, and finds the rest here with its next call. For a subscriber that is far behind,
// other threads read the next pages meanwhile. Each subscriber checks the rows that it takes.

#pragma once

#include <atomic>
#include <functional>
#include <list>
#include <map>

#include "engine/backend/journal.h"
#include "engine/base/mutex.h"

namespace engine::inline libhalo {

inline constexpr std::uint64_t kSubscriptionPageRows = 1000;

struct PageRequest {
  StreamId stream;
  Position from;
  Position end;               // The stream's last position. It is not before `from`.
  std::uint64_t history = 0;  // It differs after a restore, as TableImage::rebuilds does.
  // A purge may be removing the records before this transaction, so only the journal has those.
  Tx purged = Tx::kBeforeFirst;
  std::size_t streams = 1;  // The subscriber follows this many. Their pages must fit together.
};

// Returns whether only the journal may answer the request. REQUIRES: there are records.
bool IsBeforePurge(std::span<const Record> records, const PageRequest& request);

struct JournalPage {
  // Returns the records from that position on.
  std::span<const Record> From(Position position) const;

  std::vector<Record> records;
  // A subscriber sets this when it has taken the last record, or has found a faulty one. The cache
  // then serves the page until it is a second old, and otherwise for a minute.
  mutable std::atomic<bool> is_used_up = false;
};
using JournalPagePtr = std::shared_ptr<const JournalPage>;

struct PageCacheOptions {
  // It is Journal::ReadStream, and must not throw.
  std::function<absl::StatusOr<std::vector<Record>>(StreamId, Position, int, Deadline)> read;
  // It runs a task on another thread, and all tasks must end before the cache does. Without it,
  // nothing is read ahead.
  std::function<void(std::function<void()>)> post = {};
  std::size_t max_bytes = std::size_t{32} << 20;
  const Clock* clock = &SystemClock();
};

// Thread-safe.
class PageCache {
 public:
  explicit PageCache(PageCacheOptions options) : options_(std::move(options)) {}

  // Returns a page with the first rows that Journal::ReadStream has from `request.from` on, and
  // fails as that does. The page may begin earlier, and may go beyond `request.end`.
  absl::StatusOr<JournalPagePtr> Read(const PageRequest& request, Deadline deadline);

 private:
  struct Entry {
    PageRequest request;
    Position last;
    std::shared_ptr<JournalPage> page = std::make_shared<JournalPage>();
    bool is_loading = true;
    bool is_asked_for = false;
    std::size_t bytes = 0;
    Duration loaded_at = {};
  };
  using EntryPtr = std::shared_ptr<Entry>;

  void ReadAhead(const PageRequest& request);
  absl::Status Load(const EntryPtr& entry, Deadline deadline);
  JournalPagePtr HandOut(Entry& entry, const PageRequest& request)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  EntryPtr Find(const PageRequest& request) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  EntryPtr Add(const PageRequest& request) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Whether the request may get the entry's page, if that has its position.
  bool Serves(const Entry& entry, const PageRequest& request) const;
  bool IsExpired(const Entry& entry) const;
  // The pages of one subscriber's streams take about this much together.
  std::size_t subscriber_bytes() const { return options_.max_bytes / 4; }
  // Drops pages until the rest is within the limits.
  void Shrink() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const PageCacheOptions options_;
  Mutex mutex_;  // It guards the entries' members too.
  CondVar loaded_;
  std::list<EntryPtr> entries_ ABSL_GUARDED_BY(mutex_);  // The least recently used comes first.
  // The mean RowCost in each stream's last page.
  std::map<StreamId, std::size_t> row_bytes_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::inline libhalo
