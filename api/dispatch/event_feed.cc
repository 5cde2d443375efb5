#include "api/dispatch/event_feed.h"

#include "api/http/problem.h"
#include "engine/base/guard.h"

namespace api {

EventFeed::Stream::~Stream() {
  engine::MutexLock lock(feed_.mutex_);
  feed_.wakes_.erase(this);
  if (!owner_.empty()) {
    feed_.owners_.erase(feed_.owners_.find(owner_));
  }
  if (feed_.wakes_.empty()) {
    feed_.OnLastStreamClosed();
  }
}

void EventFeed::Stream::Start(std::function<void()> wake) {
  engine::MutexLock lock(feed_.mutex_);
  feed_.wakes_[this] = std::move(wake);
}

bool EventFeed::Stream::IsStillAdmitted(const engine::ViewPtr& proven) const {
  return feed_.admission_.StillAdmits(call_, ProvenView(proven));
}

std::string EventFeed::Stream::Event(const std::string& name, const std::string& data) {
  const std::string start = has_begun() ? "" : "retry: 1000\n";
  heartbeat_ = engine::Deadline::After(feed_.rules_.heartbeat);
  return start + "event: " + name + "\ndata: " + data + "\n\n";
}

std::optional<Response> EventFeed::RefuseIfFull(const std::string& owner) const {
  if (!GUARD("events.per-owner", owners_.count(owner) < rules_.most_of_owner)) {
    return rules_.too_many_of_owner;
  }
  const bool has_share = owner.empty() || owners_.size() < rules_.most_with_owner;
  if (!GUARD("events.bounded", has_share && wakes_.size() < rules_.most)) {
    return ControlError(503, rules_.too_many).With("Retry-After", "10");
  }
  return std::nullopt;
}

Response EventFeed::Open(const std::shared_ptr<Stream>& stream) {
  wakes_[stream.get()] = [] {};
  if (!stream->owner_.empty()) {
    owners_.insert(stream->owner_);
  }
  return {200, "text/event-stream", {{"X-Accel-Buffering", "no"}}, "", stream};
}

void EventFeed::WakeAll() {
  std::vector<std::function<void()>> wakes;
  {
    engine::MutexLock lock(mutex_);
    for (const auto& [stream, wake] : wakes_) {
      wakes.push_back(wake);
    }
  }
  for (const std::function<void()>& wake : wakes) {
    wake();
  }
}

std::size_t EventFeed::streams() const {
  engine::MutexLock lock(mutex_);
  return wakes_.size();
}

}  // namespace api
