#include "engine/store/jobs/failed_rows.h"

namespace engine::inline libhalo {

void FailedRows::Note(const DueRow& row, absl::Status why, const JobOptions& options) {
  const auto [entry, is_new] = rows_.try_emplace(row);
  if (!is_new) {
    Unlist(entry);
  }
  Failure& failure = entry->second;
  failure.pause_end = Deadline::After(failure.pace.PauseAfter(why, options));
  failure.why = std::move(why);
  failure.is_repeated = !is_new;
  QueueOf(entry).insert(entry);
  hopeless_ += failure.pace.should_hand_over() ? 1 : 0;
}

void FailedRows::Forget(const DueRow& row) {
  if (const auto entry = rows_.find(row); entry != rows_.end()) {
    Erase(entry);
  }
}

void FailedRows::Unlist(Rows::iterator row) {
  QueueOf(row).erase(row);
  hopeless_ -= row->second.pace.should_hand_over() ? 1 : 0;
}

FailedRows::Rows::iterator FailedRows::Erase(Rows::iterator row) {
  Unlist(row);
  return rows_.erase(row);
}

bool FailedRows::Meet(std::string_view time, std::string_view key) {
  for (; next_ != rows_.end(); next_ = Erase(next_)) {
    const auto order = std::pair<std::string_view, std::string_view>(
                           next_->first.time, next_->first.key) <=> std::pair(time, key);
    if (std::is_gt(order)) {
      return false;
    }
    if (std::is_eq(order)) {
      ++next_;
      return true;
    }
  }
  return false;
}

void FailedRows::EndScan() {
  while (next_ != rows_.end()) {
    next_ = Erase(next_);
  }
}

std::vector<DueRow> FailedRows::Ready(std::size_t limit) const {
  std::vector<DueRow> ready;
  const Deadline now = Deadline::After({});
  const auto take = [&](const Queue& queue, Queue::iterator& next) {
    if (ready.size() == limit || next == queue.end() || now < (*next)->second.pause_end) {
      return false;
    }
    ready.push_back((*next++)->first);
    return true;
  };
  auto once = failed_once_.begin();
  auto repeated = repeated_.begin();
  for (bool goes_on = true; goes_on;) {
    goes_on = take(failed_once_, once);
    goes_on = take(repeated_, repeated) || goes_on;
  }
  return ready;
}

Deadline FailedRows::first_pause_end() const {
  const auto end_of = [](const Queue& queue) {
    return queue.empty() ? Deadline::Infinite() : (*queue.begin())->second.pause_end;
  };
  return end_of(failed_once_).EarlierOf(end_of(repeated_));
}

absl::Status FailedRows::status() const {
  return rows_.empty()
             ? absl::OkStatus()
             : FailureAt("the row " + rows_.begin()->first.key, rows_.begin()->second.why);
}

}  // namespace engine::inline libhalo
