#include "engine/postgres/journal/notifier.h"

#include <charconv>
#include <utility>

namespace engine::postgres::inline libhalo {
namespace {

constexpr Duration kNotifyRetryPause = std::chrono::milliseconds(250);
// By then the committer has folded its rows, and the view tells what the process has.
constexpr Duration kOwnCommitLifetime = std::chrono::seconds(1);

}  // namespace

WakeUp ParseWakeUp(std::string_view payload) {
  const std::size_t blank = payload.find(' ');
  if (blank == std::string_view::npos) {
    return {};
  }
  std::uint64_t tx = 0;
  const std::string_view number = payload.substr(blank + 1);
  const auto [end, error] = std::from_chars(number.begin(), number.end(), tx);
  return error == std::errc() && end == number.end()
             ? WakeUp{{std::string(payload.substr(0, blank))}, Tx{tx}}
             : WakeUp();
}

Notifier::Notifier(Send send, Duration interval)
    : send_(std::move(send)),
      interval_(interval),
      thread_("wake-notify", [this] { SendUntilStopped(); }) {}

Notifier::~Notifier() {
  {
    MutexLock lock(mutex_);
    is_stopping_ = true;
  }
  requested_.Signal();
  stopped_.Signal();
  thread_.Join();
}

void Notifier::Request(const WakeUp& commit, Duration gap) {
  {
    MutexLock lock(mutex_);
    own_last_ = commit;
    own_until_ = Deadline::After(kOwnCommitLifetime);
    const bool has_heard = heard_.origin == commit.origin && !heard_until_.HasPassed();
    if (has_heard && heard_.Covers(commit)) {
      return;
    }
    const bool is_busy = has_heard || gap < interval_;
    due_.push_back({commit, Deadline::After(is_busy ? interval_ : Duration::zero())});
  }
  requested_.Signal();
}

bool Notifier::Hear(const WakeUp& heard) {
  MutexLock lock(mutex_);
  if (heard_until_.HasPassed() || !heard_.Covers(heard)) {
    heard_ = heard;
    heard_until_ = Deadline::After(interval_);
  }
  std::erase_if(due_, [&heard](const Due& due) { return heard.Covers(due.commit); });
  return own_until_.HasPassed() || !own_last_.Covers(heard);
}

void Notifier::SendUntilStopped() {
  Deadline not_before = Deadline::After(Duration::zero());
  bool failed = false;
  while (const std::optional<WakeUp> news = WaitForTurn(not_before, failed)) {
    failed = !send_(*news).ok();
    not_before = Deadline::After(failed ? kNotifyRetryPause : interval_);
  }
}

std::optional<WakeUp> Notifier::WaitForTurn(Deadline not_before, bool last_failed) {
  MutexLock lock(mutex_);
  while (!is_stopping_ && !not_before.HasPassed()) {
    stopped_.WaitUntil(mutex_, not_before);
  }
  while (!is_stopping_ && !last_failed && (due_.empty() || !due_.front().at.HasPassed())) {
    if (due_.empty()) {
      requested_.Wait(mutex_);
    } else {
      stopped_.WaitUntil(mutex_, due_.front().at);
    }
  }
  if (is_stopping_ && (due_.empty() || last_failed)) {
    return std::nullopt;
  }
  WakeUp news = last_failed ? WakeUp() : due_.front().commit;
  for (const Due& due : std::exchange(due_, {})) {
    news = news.With(due.commit);
  }
  return news;
}

}  // namespace engine::postgres::inline libhalo
