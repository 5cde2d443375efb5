#include "engine/postgres/journal/guesser.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "engine/base/guard.h"

namespace engine::postgres::inline libhalo {
namespace {

// One miss only shows that the view was stale. Two in a row show a race.
constexpr int kMissesOfARace = 2;
// So does one miss of a batch this large, which is also expensive to judge and send again.
constexpr std::size_t kRowsOfABusyWriter = 12;
// Busy writers come back within the time of their last transaction and this.
constexpr Duration kContentionPause = std::chrono::milliseconds(10);
// The estimate drifts by a thousandth of its age, and the procedure has to wait that out.
constexpr int kSampleAgeInLifetimes = 40;
// After a lost reply the committer has to wait until the call has expired, so its lifetime is no
// longer than the recent calls suggest.
constexpr int kPlacedLifetimeInCalls = 4;
constexpr Duration kLongestPlacedLifetime = std::chrono::seconds(1);

}  // namespace

void Guesser::SawLocked(AllTails ends) {
  MutexLock lock(mutex_);
  ends_ = std::move(ends);
}

void Guesser::SawEnds(AllTails ends) {
  MutexLock lock(mutex_);
  if (!ends_ || ends_->origin != ends.origin || ends_->last_tx <= ends.last_tx) {
    ends_ = std::move(ends);
  }
}

void Guesser::SawRows(const Origin& origin, std::span<const Record> rows) {
  MutexLock lock(mutex_);
  if (!ends_ || ends_->origin != origin) {
    return;
  }
  for (const Record& row : rows) {
    const auto tail = std::ranges::find(ends_->tails, row.stream, &StreamTail::stream);
    if (tail == ends_->tails.end() || row.position <= tail->position) {
      continue;
    }
    const bool is_chained = std::ranges::find(catalogue_, row.stream, &StreamSpec::id)->chained;
    *tail = {row.stream,
             row.position,
             row.tx,
             row.at,
             row.digest,
             tail->floor,
             is_chained ? row.payload : Payload()};
    ends_->last_tx = std::max(ends_->last_tx, row.tx);
    ends_->last_at = std::max(ends_->last_at, row.at);
  }
}

void Guesser::SawClock(const Origin& origin, const ClockSample& sample) {
  MutexLock lock(mutex_);
  if (clock_origin_ != origin) {
    clock_origin_ = origin;
    clock_ = {};
  }
  clock_.Add(sample);
  sampled_at_ = sample.replied;
}

void Guesser::NoteAttempt(bool was_overtaken, Duration took, std::size_t rows) {
  const Duration now = SystemClock().SinceBoot();
  MutexLock lock(mutex_);
  overtaken_ = was_overtaken ? std::min(overtaken_ + 1, kMissesOfARace) : 0;
  if (overtaken_ == kMissesOfARace || (was_overtaken && rows >= kRowsOfABusyWriter)) {
    contended_until_ = now + took + kContentionPause;
  }
}

void Guesser::NoteBusyLock(Duration took) {
  NoteAttempt(/*was_overtaken=*/true, took, kRowsOfABusyWriter);
}

void Guesser::NotePlacedCall(Duration took) {
  MutexLock lock(mutex_);
  slow_call_ = std::max(std::min(took, kLongestPlacedLifetime), slow_call_ * 7 / 8);
}

void Guesser::NoteLockedAttempt(bool was_overtaken, Duration took) {
  const Duration now = SystemClock().SinceBoot();
  MutexLock lock(mutex_);
  const bool goes_on = was_overtaken && now - took < contended_until_;
  contended_until_ = goes_on ? now + took + kContentionPause : Duration::zero();
  overtaken_ = goes_on ? overtaken_ : 0;
}

Tx Guesser::last_tx() const {
  MutexLock lock(mutex_);
  return ends_ ? ends_->last_tx : Tx::kBeforeFirst;
}

std::optional<StreamCursor> Guesser::ChainBeside(const Cursors& after) const {
  MutexLock lock(mutex_);
  for (const StreamSpec& spec : catalogue_) {
    if (ends_ && spec.chained && std::ranges::count(after, spec.id, &StreamCursor::stream) == 0) {
      const StreamTail& tail = *std::ranges::find(ends_->tails, spec.id, &StreamTail::stream);
      return StreamCursor{tail.stream, tail.position, tail.digest};
    }
  }
  return std::nullopt;
}

std::optional<Guess> Guesser::Current() const {
  {
    MutexLock lock(mutex_);
    if (GUARD_AGAINST("postgres.contention", SystemClock().SinceBoot() < contended_until_)) {
      return std::nullopt;
    }
  }
  return Latest();
}

std::optional<Guess> Guesser::Latest() const {
  const Duration now = SystemClock().SinceBoot();
  MutexLock lock(mutex_);
  if (!ends_ || ends_->origin != clock_origin_ ||
      now - sampled_at_ >= kSampleAgeInLifetimes * lifetime_) {
    return std::nullopt;
  }
  // The estimate is as wide as a round trip is long.
  const std::chrono::microseconds trip(clock_.Latest(now).micros - clock_.Earliest(now).micros);
  const Duration of_recent_calls =
      std::min(kPlacedLifetimeInCalls * slow_call_, kLongestPlacedLifetime);
  return Guess{*ends_, clock_, lifetime_ + trip,
               std::max<Duration>(lifetime_ + trip, of_recent_calls)};
}

}  // namespace engine::postgres::inline libhalo
