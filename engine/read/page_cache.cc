#include "engine/read/page_cache.h"

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kUsedPageLifetime = std::chrono::seconds(1);
constexpr Duration kUnreadPageLifetime = std::chrono::minutes(1);
constexpr Duration kReadAheadTimeout = std::chrono::seconds(1);
constexpr std::size_t kMaxUsedPages = 16;
// A smaller page counts as this, which limits the number of pages.
constexpr std::size_t kLeastPageBytes = std::size_t{16} << 10;
// With two, Postgres sends one page while this process decodes the other.
constexpr std::size_t kPagesAhead = 2;

}  // namespace

bool IsBeforePurge(std::span<const Record> records, const PageRequest& request) {
  return GUARD_AGAINST("library.page-of-purge", records.front().tx < request.purged);
}

std::span<const Record> JournalPage::From(Position position) const {
  return {std::ranges::lower_bound(records, position, {}, &Record::position), records.end()};
}

absl::StatusOr<JournalPagePtr> PageCache::Read(const PageRequest& request, Deadline deadline) {
  EntryPtr own;
  {
    const MutexLock lock(mutex_);
    // If another thread's read fails or ends too early, this one reads with its own deadline.
    while (const EntryPtr entry = Find(request)) {
      if (!entry->is_loading) {
        return HandOut(*entry, request);
      }
      while (entry->is_loading) {
        if (!loaded_.WaitUntil(mutex_, deadline)) {
          return absl::DeadlineExceededError("the store did not answer in time");
        }
      }
    }
    own = Add(request);
  }
  RETURN_IF_ERROR(Load(own, deadline));
  const MutexLock lock(mutex_);
  return HandOut(*own, request);
}

JournalPagePtr PageCache::HandOut(Entry& entry, const PageRequest& request) {
  const std::vector<Record>& records = entry.page->records;
  if (options_.post && !std::exchange(entry.is_asked_for, true) &&
      records.size() == kSubscriptionPageRows &&
      (1 + kPagesAhead) * entry.bytes * request.streams <= subscriber_bytes() &&
      !IsBeforePurge(records, request)) {
    for (std::size_t ahead = 0; ahead < kPagesAhead; ++ahead) {
      PageRequest next = request;
      next.from = Position{Raw(entry.last) + ahead * kSubscriptionPageRows + 1};
      if (Raw(next.from) + kSubscriptionPageRows - 1 <= Raw(request.end)) {
        options_.post([this, next] { ReadAhead(next); });
      }
    }
  }
  return entry.page;
}

// A page gets its entry only here. Otherwise all readers could wait for a task that none has begun.
void PageCache::ReadAhead(const PageRequest& request) {
  EntryPtr own;
  {
    const MutexLock lock(mutex_);
    std::size_t unread_bytes = 0;
    for (const EntryPtr& entry : entries_) {
      unread_bytes += entry->is_loading || entry->page->is_used_up ? 0 : entry->bytes;
    }
    // It must not push out the pages that subscribers are in the middle of.
    if (unread_bytes > options_.max_bytes / 2 || Find(request) != nullptr) {
      return;
    }
    own = Add(request);
  }
  Load(own, Deadline::After(kReadAheadTimeout)).IgnoreError();
}

absl::Status PageCache::Load(const EntryPtr& entry, Deadline deadline) {
  const PageRequest& request = entry->request;
  const auto rows = static_cast<int>(Raw(entry->last) - Raw(request.from) + 1);
  auto records = options_.read(request.stream, request.from, rows, deadline);
  const std::size_t bytes = records.ok() ? CostOf(*records) : 0;
  const MutexLock lock(mutex_);
  entry->is_loading = false;
  entry->loaded_at = options_.clock->SinceBoot();
  loaded_.SignalAll();
  if (!records.ok() || records->empty()) {
    entries_.remove(entry);
    return records.status();
  }
  JournalPage* const page = entry->page.get();
  page->records = *std::move(records);
  // After a gap, the rows may go beyond what the request's history is known to have.
  entry->last = std::min(entry->last, page->records.back().position);
  entry->bytes = std::max(bytes, kLeastPageBytes);
  if (IsBeforePurge(page->records, request) || entry->last != page->records.back().position) {
    entries_.remove(entry);
  }
  row_bytes_[request.stream] = bytes / page->records.size();
  Shrink();
  return absl::OkStatus();
}

PageCache::EntryPtr PageCache::Find(const PageRequest& request) {
  const auto found = std::ranges::find_if(entries_, [&](const EntryPtr& entry) {
    return entry->request.from <= request.from && request.from <= entry->last &&
           Serves(*entry, request);
  });
  if (found == entries_.end()) {
    return nullptr;
  }
  entries_.splice(entries_.end(), entries_, found);
  return entries_.back();
}

PageCache::EntryPtr PageCache::Add(const PageRequest& request) {
  const std::size_t row_bytes =
      row_bytes_.try_emplace(request.stream, subscriber_bytes() / kSubscriptionPageRows)
          .first->second;
  const std::uint64_t rows = std::clamp<std::uint64_t>(
      subscriber_bytes() / request.streams / row_bytes, 1, kSubscriptionPageRows);
  Position last = std::min(request.end, Position{Raw(request.from) + rows - 1});
  // The page ends before the next one, or subscribers at different positions would read it again.
  for (const EntryPtr& entry : entries_) {
    if (request.from < entry->request.from && entry->request.from <= last &&
        Serves(*entry, request)) {
      last = Position{Raw(entry->request.from) - 1};
    }
  }
  return entries_.emplace_back(std::make_shared<Entry>(Entry{request, last}));
}

bool PageCache::Serves(const Entry& entry, const PageRequest& request) const {
  return entry.request.stream == request.stream &&
         GUARD("library.page-of-history", entry.request.history == request.history) &&
         (entry.is_loading || (!IsExpired(entry) && !IsBeforePurge(entry.page->records, request)));
}

bool PageCache::IsExpired(const Entry& entry) const {
  return options_.clock->SinceBoot() - entry.loaded_at >=
         (entry.page->is_used_up ? kUsedPageLifetime : kUnreadPageLifetime);
}

void PageCache::Shrink() {
  std::size_t bytes = 0;
  std::size_t used_pages = 0;
  // The unread pages choose their places first, and of each sort the most recently used.
  for (const bool is_used_up : {false, true}) {
    for (auto place = entries_.end(); place != entries_.begin();) {
      const Entry& entry = **--place;
      if (entry.is_loading || entry.page->is_used_up != is_used_up) {
        continue;
      }
      if (bytes + entry.bytes > options_.max_bytes ||
          (is_used_up && ++used_pages > kMaxUsedPages) || IsExpired(entry)) {
        place = entries_.erase(place);
      } else {
        bytes += entry.bytes;
      }
    }
  }
}

}  // namespace engine::inline libhalo
