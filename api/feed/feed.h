// Feed: what all watches of a server share. docs/watch.md.

#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "api/common/workers.h"
#include "api/dispatch/kind_catalog.h"
#include "api/dispatch/places.h"
#include "api/feed/backlog.h"
#include "api/feed/event_ids.h"
#include "api/feed/renewal_events.h"
#include "api/http/memory_budget.h"
#include "api/replica/store.h"
#include "engine/base/clock.h"
#include "engine/base/mutex.h"

namespace api {

struct FeedOptions {
  std::uint64_t max_watches = 1000;
  // So many watches at once may hold records from the journal, and as many again with a filter.
  std::uint64_t max_reads = 4;
  // This is for those records, and for the pages that all watches share.
  std::size_t backlog_bytes = MemoryBudget().backlogs();
  // A watch that has nothing to say says so.
  engine::Duration heartbeat = std::chrono::seconds(15);
  // A client that has been live, and then took nothing for so long that what comes next is no
  // longer in memory, is cut off.
  engine::Duration patience = std::chrono::seconds(5);
};

// A watch needs a place to read its backlog, and keeps the place for as long as it keeps the
// records. The tenants of the waiting watches take turns. Thread-safe; never blocks.
class ReadLine {
 public:
  struct Reader {
    std::string tenant;
    std::weak_ptr<void> owner;  // If it has ended by its turn, `read` is not called.
    std::function<void(Places::Place)> read;
  };

  explicit ReadLine(std::uint64_t places) : free_(places) {}

  // Calls `read` with a place, at once or on the thread that gives one back.
  void Join(Reader reader);
  bool HasWaiting() const;

 private:
  void Serve();

  mutable engine::Mutex mutex_;
  std::uint64_t free_ ABSL_GUARDED_BY(mutex_);
  engine::FairQueue<Reader> waiting_ ABSL_GUARDED_BY(mutex_);
};

// Thread-safe; never blocks. Outlives every watch.
class Feed {
 public:
  // All arguments must outlive the object.
  Feed(Store& store, Workers& workers, const KindCatalog& kinds, const FeedOptions& options = {})
      : store_(store),
        workers_(workers),
        kinds_(kinds),
        options_(options),
        watches_("watches", options.max_watches),
        backlogs_(store.journal(), options.backlog_bytes / 3 * 2),
        plain_line_(options.max_reads),
        filtered_line_(options.max_reads) {}

  using PlacePtr = Places::Place;
  // Null: the tenant gets none.
  PlacePtr TakeWatch(std::string_view tenant = {});
  // Filters can be slow, so their watches have a line of their own.
  ReadLine& line(bool has_filter) { return has_filter ? filtered_line_ : plain_line_; }
  Backlogs& backlogs() { return backlogs_; }

  struct Counters {
    std::atomic<std::uint64_t> events = 0;   // Records sent.
    std::atomic<std::uint64_t> cut_off = 0;  // Watches ended because their clients were too slow.
    std::atomic<std::uint64_t> gone = 0;     // Because the history they were in is gone.
    std::atomic<std::uint64_t> reads = 0;    // Of the journal, for those that were behind.
  };
  Counters& counters() { return counters_; }
  std::uint64_t watches() const { return watches_.used(); }
  Places& places() { return watches_; }
  EventIds& ids() { return ids_; }

  RenewalEvents& renewal_events() { return renewal_events_; }
  Store& store() { return store_; }
  Workers& workers() { return workers_; }
  KindsPtr kinds() const { return kinds_.NewestNames(); }
  const FeedOptions& options() const { return options_; }

 private:
  Store& store_;
  Workers& workers_;
  const KindCatalog& kinds_;
  const FeedOptions options_;
  Places watches_;
  Backlogs backlogs_;
  ReadLine plain_line_;
  ReadLine filtered_line_;
  EventIds ids_{store_.cursors()};
  Counters counters_;
  RenewalEvents renewal_events_;
};

}  // namespace api
