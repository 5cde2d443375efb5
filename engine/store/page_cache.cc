#include "engine/store/page_cache.h"

#include <algorithm>

#include "engine/base/status_macros.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kPageLifetime = std::chrono::seconds(1);
constexpr std::size_t kMaxPages = 16;
// A larger page goes only to those who wait for it.
constexpr std::size_t kMaxKeptPageBytes = std::size_t{2} << 20;
// With two, Postgres sends one page while this process decodes the other.
constexpr int kPagesAhead = 2;

}  // namespace

absl::StatusOr<std::vector<Record>> PageCache::Read(const PageRequest& request, Position end,
                                                    Deadline deadline) {
  ASSIGN_OR_RETURN(const Rows rows, Get(request, deadline));
  if (rows->size() == kSubscriptionPageRows && CostOf(*rows) <= kMaxKeptPageBytes) {
    PageRequest next = request;
    for (int ahead = 0; ahead < kPagesAhead; ++ahead) {
      next.from = Position{Raw(next.from) + next.rows};
      if (Raw(next.from) + next.rows - 1 <= Raw(end)) {
        readers_.Post([this, next] { ReadAhead(next); });
      }
    }
  }
  return *rows;
}

absl::StatusOr<PageCache::Rows> PageCache::Get(const PageRequest& request, Deadline deadline) {
  const auto own = std::make_shared<Page>(Page{request, /*is_used=*/true});
  {
    const MutexLock lock(mutex_);
    // If another thread's read fails, this one tries for itself, with its own deadline.
    while (const PagePtr page = Find(request)) {
      page->is_used = true;
      while (page->is_loading) {
        if (!loaded_.WaitUntil(mutex_, deadline)) {
          return absl::DeadlineExceededError("the store did not answer in time");
        }
      }
      if (page->rows != nullptr) {
        return page->rows;
      }
    }
    Add(own);
  }
  return Load(own, deadline);
}

// A page gets its place only here. Otherwise all readers could wait for a task that none has begun.
void PageCache::ReadAhead(const PageRequest& request) {
  const auto page = std::make_shared<Page>(Page{request, /*is_used=*/false});
  {
    const MutexLock lock(mutex_);
    if (Find(request) != nullptr || !Add(page)) {
      return;
    }
  }
  Load(page, Deadline::After(kPageLifetime)).IgnoreError();
}

absl::StatusOr<PageCache::Rows> PageCache::Load(const PagePtr& page, Deadline deadline) {
  const PageRequest& request = page->request;
  absl::StatusOr<std::vector<Record>> read =
      journal_.ReadStream(request.stream, request.from, static_cast<int>(request.rows), deadline);
  const absl::Status status = read.status();
  const Rows rows =
      status.ok() ? std::make_shared<const std::vector<Record>>(*std::move(read)) : nullptr;
  const bool is_kept = status.ok() && !rows->empty() && CostOf(*rows) <= kMaxKeptPageBytes;
  const MutexLock lock(mutex_);
  page->rows = rows;
  page->is_loading = false;
  page->loaded_at = clock_.SinceBoot();
  if (!is_kept) {
    pages_.remove(page);
  }
  loaded_.SignalAll();
  return status.ok() ? absl::StatusOr<Rows>(rows) : status;
}

PageCache::PagePtr PageCache::Find(const PageRequest& request) {
  pages_.remove_if([now = clock_.SinceBoot()](const PagePtr& page) {
    return !page->is_loading && now - page->loaded_at >= kPageLifetime;
  });
  const auto found = std::ranges::find(pages_, request, &Page::request);
  return found == pages_.end() ? nullptr : *found;
}

bool PageCache::Add(const PagePtr& page) {
  if (pages_.size() == kMaxPages) {
    const auto done = std::ranges::find_if(
        pages_, [](const PagePtr& old) { return old->is_used && !old->is_loading; });
    if (done == pages_.end()) {
      return false;
    }
    pages_.erase(done);
  }
  pages_.push_back(page);
  return true;
}

}  // namespace engine::inline libhalo
