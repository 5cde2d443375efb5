#include "engine/store/jobs/send_window.h"

#include "engine/base/guard.h"

namespace engine::inline libhalo {
namespace {

// A window takes no further page once it has so much.
constexpr std::size_t kWindowEvents = 4000;
constexpr std::size_t kWindowBytes = std::size_t{32} << 20;

}  // namespace

void SendWindow::Restart(const JobCursor& cursor, bool is_same_history) {
  if (is_same_history && cursor == cursor_) {
    lanes_.merge(earlier_lanes_);
  } else {
    lanes_.clear();
    held_until_ = Deadline::After({});
  }
  earlier_lanes_ = std::exchange(lanes_, {});
  end_ = cursor;
  cursor_ = end_;
  slots_.clear();
  bytes_ = uncommitted_ = 0;
  open_.clear();
  last_parked_.clear();
  ready_.clear();
}

bool SendWindow::has_room() const {
  return slots_.size() < kWindowEvents && bytes_ < kWindowBytes;
}

void SendWindow::Add(const Record& event, Fate fate) {
  const std::uint64_t number = first_ + slots_.size();
  slots_.push_back({event, end_.after.Of(event.stream)});
  end_.after.Pass(event);
  bytes_ += RowCost(event.key.size(), event.payload.size());
  auto earlier = earlier_lanes_.extract(number);
  if (fate != Fate::kOpen) {
    return Settle(number, fate);
  }
  if (GUARD_AGAINST("library.parks-behind-in-window", last_parked_.contains(event.key))) {
    return Settle(number, Fate::kBehind);
  }
  std::deque<std::uint64_t>& of_key = open_[event.key];
  of_key.push_back(number);
  if (GUARD_AGAINST("library.key-in-order", of_key.size() > 1)) {
    return;
  }
  if (earlier && std::ssize(lanes_) < options_.parallel_keys) {
    lanes_.insert(std::move(earlier)).position->second.is_sending = false;
  } else {
    ready_.insert(number);
  }
}

std::optional<std::uint64_t> SendWindow::Start() {
  if (!held_until_.HasPassed()) {
    return std::nullopt;
  }
  if (!ready_.empty() && std::ssize(lanes_) < options_.parallel_keys) {
    const std::uint64_t number = ready_.extract(ready_.begin()).value();
    lanes_[number].is_sending = true;
    return number;
  }
  for (auto& [number, lane] : lanes_) {
    if (!lane.is_sending && lane.pause_end.HasPassed()) {
      lane.is_sending = true;
      return number;
    }
  }
  return std::nullopt;
}

Deadline SendWindow::next_start() const {
  Deadline next = Deadline::Infinite();
  if (!ready_.empty() && std::ssize(lanes_) < options_.parallel_keys) {
    next = held_until_;
  }
  for (const auto& [number, lane] : lanes_) {
    next = next.EarlierOf(lane.pause_end);
  }
  return std::max(next, held_until_);
}

void SendWindow::Settle(std::uint64_t number, Fate fate, const absl::Status& why) {
  Slot& slot = slots_[number - first_];
  slot.fate = fate;
  slot.why = why;
  uncommitted_ += fate == Fate::kNoted ? 0 : 1;
  if ((fate == Fate::kFailed || fate == Fate::kBehind) && !slot.event.key.empty()) {
    last_parked_[slot.event.key] = number;
  }
}

void SendWindow::Finish(std::uint64_t number, const absl::Status& result, int failures_to_park) {
  const bool is_sent = GUARD("library.parallel-skips-no-event", result.ok());
  if (Lane& lane = lanes_.at(number); !is_sent) {
    const bool is_refusal = !NamesPause(result);
    lane.refusals += is_refusal ? 1 : 0;
    if (!is_refusal || failures_to_park == 0 || lane.refusals < failures_to_park) {
      lane.is_sending = false;
      lane.failure = result;
      lane.pause_end = Deadline::After(lane.pace.PauseAfter(result, options_));
      held_until_ = is_refusal ? held_until_ : std::max(held_until_, lane.pause_end);
      const bool is_in_a_row = std::exchange(lane.progress, progress_) == progress_;
      lane.failures_in_a_row = is_refusal ? (is_in_a_row ? lane.failures_in_a_row : 0) + 1 : 0;
      should_hand_over_ = should_hand_over_ || lane.failures_in_a_row >= kFailuresOfOneLeader;
      return;
    }
  }
  ++progress_;
  lanes_.erase(number);
  Settle(number, is_sent ? Fate::kHandled : Fate::kFailed, result);
  const auto of_key = open_.find(EventOf(number).key);
  std::deque<std::uint64_t>& later = of_key->second;
  later.erase(std::ranges::find(later, number));
  for (; !later.empty() && last_parked_.contains(of_key->first); later.pop_front()) {
    Settle(later.front(), Fate::kBehind);
  }
  if (later.empty()) {
    open_.erase(of_key);
  } else {
    ready_.insert(later.front());
  }
}

std::vector<std::size_t> SendWindow::SlotsToCommit(std::size_t& passed) const {
  std::vector<std::size_t> indexes;
  passed = 0;
  for (std::size_t i = 0; i < slots_.size() && indexes.size() < EventMarks::kEventsOfWrite; ++i) {
    const Fate fate = slots_[i].fate;
    const bool passes = fate != Fate::kOpen && GUARD("library.passes-no-open-event", passed == i);
    passed += passes ? 1 : 0;
    if (passes || (fate != Fate::kOpen && fate != Fate::kNoted)) {
      indexes.push_back(i);
    }
  }
  return indexes;
}

std::vector<Settlement> SendWindow::NextCommit(std::size_t& passed) const {
  std::vector<Settlement> events;
  for (const std::size_t i : SlotsToCommit(passed)) {
    events.push_back({&slots_[i].event, slots_[i].before, slots_[i].fate, slots_[i].why});
  }
  return events;
}

void SendWindow::NoteCommitted() {
  std::size_t passed = 0;
  const std::vector<std::size_t> indexes = SlotsToCommit(passed);
  for (std::size_t i = 0; i < indexes.size(); ++i) {
    Slot& slot = slots_[indexes[i]];
    uncommitted_ -= std::exchange(slot.fate, Fate::kNoted) == Fate::kNoted ? 0 : 1;
    if (i < passed) {
      cursor_.after.Pass(slot.event);
    }
  }
  // The store's marks tell of a parked key once the cursor has passed its event.
  for (; passed > 0 && slots_.front().fate == Fate::kNoted; --passed, ++first_) {
    const Record& event = slots_.front().event;
    bytes_ -= RowCost(event.key.size(), event.payload.size());
    if (const auto parked = last_parked_.find(event.key);
        parked != last_parked_.end() && parked->second == first_) {
      last_parked_.erase(parked);
    }
    slots_.pop_front();
  }
}

std::pair<const Record*, absl::Status> SendWindow::FirstFailure() const {
  for (const auto& [number, lane] : lanes_) {
    if (!lane.failure.ok()) {
      return {&EventOf(number), lane.failure};
    }
  }
  return {};
}

void SendWindow::NoteHandedOver() {
  should_hand_over_ = false;
  ++progress_;
}

}  // namespace engine::inline libhalo
