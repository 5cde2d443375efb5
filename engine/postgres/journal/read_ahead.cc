#include "engine/postgres/journal/read_ahead.h"

#include <optional>
#include <utility>

#include "engine/base/mutex.h"
#include "engine/base/thread.h"

namespace engine::postgres::inline libhalo {
namespace {

// Holds one page between two threads. Either of them can close it.
class PageSlot {
 public:
  absl::Status Put(News page) {
    MutexLock lock(mutex_);
    while (page_ && !is_closed_) {
      changed_.Wait(mutex_);
    }
    if (is_closed_) {
      return absl::CancelledError("nobody takes the pages");
    }
    page_ = std::move(page);
    changed_.Signal();
    return absl::OkStatus();
  }

  // Empty when it is closed and holds no page.
  std::optional<News> Take() {
    MutexLock lock(mutex_);
    while (!page_ && !is_closed_) {
      changed_.Wait(mutex_);
    }
    changed_.Signal();
    return std::exchange(page_, std::nullopt);
  }

  void Close() {
    MutexLock lock(mutex_);
    is_closed_ = true;
    changed_.Signal();
  }

 private:
  Mutex mutex_;
  CondVar changed_;
  std::optional<News> page_ ABSL_GUARDED_BY(mutex_);
  bool is_closed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace

absl::Status ReadAhead(const std::function<absl::Status(const NewsSink&)>& read,
                       const NewsSink& sink) {
  PageSlot slot;
  absl::Status read_status;
  Thread reader("read-ahead", [&] {
    read_status = read([&slot](const News& page) { return slot.Put(page); });
    slot.Close();
  });
  absl::Status status;
  while (status.ok()) {
    const std::optional<News> page = slot.Take();
    if (!page) {
      break;
    }
    status = sink(*page);
  }
  slot.Close();
  reader.Join();
  return status.ok() ? read_status : status;
}

}  // namespace engine::postgres::inline libhalo
