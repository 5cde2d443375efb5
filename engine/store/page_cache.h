// PageCache lets the subscribers of a store share the pages that they read from the journal.
//
// After a commit, all subscribers at the end of a stream want the same rows. One of them reads
// those, and the others wait for it. For a subscriber that is far behind, other threads read the
// next pages meanwhile. A page is kept for a second, and each subscriber checks its rows itself.

#pragma once

#include <list>

#include "engine/base/mutex.h"
#include "engine/journal.h"
#include "engine/store/workers.h"

namespace engine::inline libhalo {

inline constexpr std::uint64_t kSubscriptionPageRows = 1000;

struct PageRequest {
  friend bool operator==(const PageRequest&, const PageRequest&) = default;

  StreamId stream;
  std::uint64_t history;  // It differs after a restore, as TableImage::rebuilds does.
  Position from;
  std::uint64_t rows;
};

// Thread-safe.
class PageCache {
 public:
  // `readers` must finish before the cache or the journal is destroyed.
  PageCache(Journal& journal, Workers& readers, const Clock& clock = SystemClock())
      : journal_(journal), readers_(readers), clock_(clock) {}

  // Works as Journal::ReadStream. `end` is the stream's last position.
  absl::StatusOr<std::vector<Record>> Read(const PageRequest& request, Position end,
                                           Deadline deadline);

 private:
  using Rows = std::shared_ptr<const std::vector<Record>>;
  struct Page {
    PageRequest request;
    bool is_used;  // A subscriber has asked for it.
    bool is_loading = true;
    Rows rows = nullptr;
    Duration loaded_at = {};
  };
  using PagePtr = std::shared_ptr<Page>;

  absl::StatusOr<Rows> Get(const PageRequest& request, Deadline deadline);
  void ReadAhead(const PageRequest& request);
  absl::StatusOr<Rows> Load(const PagePtr& page, Deadline deadline);
  PagePtr Find(const PageRequest& request) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns false if all places have pages that are still needed.
  bool Add(const PagePtr& page) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Journal& journal_;
  Workers& readers_;
  const Clock& clock_;
  Mutex mutex_;  // It guards the pages' members too.
  CondVar loaded_;
  std::list<PagePtr> pages_ ABSL_GUARDED_BY(mutex_);  // The oldest comes first.
};

}  // namespace engine::inline libhalo
