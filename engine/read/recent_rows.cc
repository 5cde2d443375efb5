#include "engine/read/recent_rows.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace engine::inline libhalo {
namespace {

constexpr Duration kRecentTime = std::chrono::seconds(1);
constexpr std::size_t kRecentBytes = std::size_t{2} << 20;

}  // namespace

void RecentRows::Add(const Record& row) {
  if (!is_wanted_) {
    return;
  }
  const Duration now = clock_.SinceBoot();
  const MutexLock lock(mutex_);
  is_wanted_ = now < wanted_until_;
  kept_.push_back({row, now + kRecentTime});
  bytes_ += CostOf({&row, 1});
  DropOld(is_wanted_ ? now : Duration::max());
}

void RecentRows::DropOld(Duration now) {
  while (!kept_.empty() && (kept_.front().until <= now || bytes_ > kRecentBytes ||
                            kept_.size() > kSubscriptionPageRows)) {
    bytes_ -= CostOf({&kept_.front().row, 1});
    kept_.pop_front();
  }
}

JournalPagePtr RecentRows::Read(const PageRequest& request, Digest end) {
  const Duration now = clock_.SinceBoot();
  const MutexLock lock(mutex_);
  const bool is_same_history =
      std::exchange(histories_[request.stream], request.history) == request.history;
  DropOld(is_same_history ? now : Duration::max());
  // A subscriber that is far behind would only make each fold copy its rows.
  if (Raw(request.end) - Raw(request.from) >= kSubscriptionPageRows) {
    return nullptr;
  }
  wanted_until_ = now + kRecentTime;
  is_wanted_ = true;
  auto page = std::make_shared<JournalPage>();
  std::vector<Record>& rows = page->records;
  for (const Kept& kept : std::views::reverse(kept_)) {
    const Record& row = kept.row;
    if (row.stream != request.stream || Raw(row.position) + rows.size() != Raw(request.end) ||
        (rows.empty() && row.digest != end)) {
      continue;
    }
    rows.push_back(row);
    if (row.position == request.from) {
      std::ranges::reverse(rows);
      return IsBeforePurge(rows, request) ? nullptr : page;
    }
  }
  return nullptr;
}

}  // namespace engine::inline libhalo
