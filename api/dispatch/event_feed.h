// EventFeed is the base of a route that sends server-sent events. It bounds and wakes the open
// streams, and gives each its heartbeat and the check of its credential.
//
// Streams have no queues: each compares the feed's newest state with what it last sent.

#pragma once

#include <map>
#include <set>

#include "api/access/admission.h"

namespace api {

// Thread-safe; never blocks. It must outlive the I/O thread.
class EventFeed {
 public:
  std::size_t streams() const;

 protected:
  struct Rules {
    engine::Duration heartbeat;
    std::size_t most;
    std::size_t most_with_owner;  // The other places are kept for streams without an owner.
    std::size_t most_of_owner;
    Response too_many_of_owner;
    const char* too_many;  // The text of a 503.
  };

  // Only the I/O thread calls it.
  class Stream : public BodySource {
   public:
    // `owner` is a user or a device, or empty.
    Stream(EventFeed& feed, Call call, std::string owner)
        : feed_(feed), call_(std::move(call)), owner_(std::move(owner)) {}
    ~Stream() override;

    void Start(std::function<void()> wake) override;
    void End() override { is_ending_ = true; }

   protected:
    const Call& call() const { return call_; }
    bool is_ending() const { return is_ending_; }
    bool has_begun() const { return heartbeat_.has_value(); }
    bool IsHeartbeatDue() const { return !has_begun() || heartbeat_->HasPassed(); }
    bool IsStillAdmitted(const engine::ViewPtr& proven) const;
    // Formats an event and puts the heartbeat off. The first one also tells the client when to
    // retry.
    std::string Event(const std::string& name, const std::string& data);

   private:
    friend class EventFeed;

    EventFeed& feed_;
    const Call call_;
    const std::string owner_;
    std::optional<engine::Deadline> heartbeat_;
    bool is_ending_ = false;
  };

  EventFeed(const Admission& admission, Rules rules)
      : admission_(admission), rules_(std::move(rules)) {}
  virtual ~EventFeed() = default;

  // Returns the refusal if there is no place for a stream of `owner`.
  std::optional<Response> RefuseIfFull(const std::string& owner) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Response Open(const std::shared_ptr<Stream>& stream) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool HasStreams() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return !wakes_.empty(); }
  void WakeAll() ABSL_LOCKS_EXCLUDED(mutex_);
  // Drops what the feed keeps for its streams. It is called under the lock.
  virtual void OnLastStreamClosed() {}

  mutable engine::Mutex mutex_;

 private:
  const Admission& admission_;
  const Rules rules_;
  std::map<Stream*, std::function<void()>> wakes_ ABSL_GUARDED_BY(mutex_);
  std::multiset<std::string> owners_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api
