#include "api/control/kills/kill_push.h"

#include <utility>

#include <sys/resource.h>

#include "engine/base/guard.h"
#include "schemas/streams.h"

namespace api {
namespace {

constexpr engine::Duration kPushCheckInterval = std::chrono::seconds(1);
constexpr engine::Duration kPushRetryInterval = std::chrono::milliseconds(200);
// An unchanged list is sent again after this long.
constexpr engine::Duration kPushRepeat = std::chrono::seconds(30);
// All watches end once catch-ups have failed for this long, so that clients try another replica.
constexpr engine::Duration kPushPatience = std::chrono::seconds(2);
constexpr std::size_t kMaxWatchesPerDevice = 8;

// Watchers must leave connections for other requests, above all for the kill itself.
std::size_t MaxKillWatchers() {
  constexpr rlim_t kMost = 10'000;
  constexpr rlim_t kSpareFiles = 2048;
  rlimit limit{};
  const rlim_t files = getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : RLIM_INFINITY;
  return std::min(kMost, std::max(files / 4, files - std::min(files, kSpareFiles)));
}

engine::Digest KillDigest(const engine::View& view) {
  return view.Find(schemas::kKillSwitchStream)->digest;
}

}  // namespace

class KillPush::Watcher final : public Stream {
 public:
  Watcher(KillPush& push, const Call& call, SignedKillListPtr first, std::uint64_t outages)
      : Stream(push, call, call.caller.device),
        push_(push),
        outages_(outages),
        held_(std::move(first)) {}

  Piece Next() override {
    if (!has_begun()) {
      return {Event("killswitch", held_->envelope)};
    }
    const Latest latest = ReadLatest();
    if (is_ending() ||
        !GUARD("kill-push.outage", latest.outages == outages_ && !latest.answer_by.HasPassed())) {
      return {"", true};
    }
    if (latest.list == nullptr || latest.list->issued.at <= held_->issued.at) {
      return {};
    }
    if (!GUARD("kill-push.credential", IsStillAdmitted(latest.view))) {
      return {"", true};
    }
    if (latest.list->digest == held_->digest && !IsHeartbeatDue()) {
      return {};
    }
    held_ = latest.list;
    return {Event("killswitch", held_->envelope)};
  }

 private:
  Latest ReadLatest() const {
    engine::MutexLock lock(push_.mutex_);
    return push_.latest_;
  }

  KillPush& push_;
  const std::uint64_t outages_;
  SignedKillListPtr held_;
};

KillPush::KillPush(Host& host, KillSigner& signer)
    : EventFeed(
          host.admission,
          {.heartbeat = kPushRepeat,
           .most = MaxKillWatchers(),
           // A tenth of the places is kept for gateways.
           .most_with_owner = MaxKillWatchers() * 9 / 10,
           .most_of_owner = kMaxWatchesPerDevice,
           .too_many_of_owner =
               ControlError(429, "this device has too many open watches").With("Retry-After", "60"),
           .too_many = "too many watchers; poll the kill list instead"}),
      store_(host.store),
      signer_(signer),
      thread_("kill-push", [this] {
        while (WaitUntilDue()) {
          store_.main().coalescer().JoinStamped(std::bind_front(&KillPush::Publish, this));
        }
      }) {}

KillPush::~KillPush() {
  {
    engine::MutexLock lock(mutex_);
    is_stopping_ = true;
  }
  changed_.Signal();
  thread_.Join();
}

Response KillPush::Watch(const Call& call, SignedKillListPtr first) {
  engine::MutexLock lock(mutex_);
  if (std::optional<Response> refusal = RefuseIfFull(call.caller.device)) {
    return *std::move(refusal);
  }
  if (!HasStreams()) {
    // A subscriber also makes a replica behind a pooler poll for commits.
    subscription_ = store_.recent().Subscribe([weak = weak_from_this()] {
      if (const auto push = weak.lock()) {
        push->OnNewView();
      }
    });
    changed_.Signal();
  }
  return Open(std::make_shared<Watcher>(*this, call, std::move(first), latest_.outages));
}

void KillPush::OnLastStreamClosed() {
  store_.recent().Unsubscribe(subscription_);
  latest_ = {};
  give_up_.reset();
}

bool KillPush::IsOutdated() const {
  return latest_.list == nullptr || latest_.list->digest != KillDigest(*store_.main().Last());
}

// This runs under the follower's lock, where the coalescer must not be called.
void KillPush::OnNewView() {
  engine::MutexLock lock(mutex_);
  if (HasStreams() && IsOutdated()) {
    changed_.Signal();
  }
}

bool KillPush::WaitUntilDue() {
  engine::MutexLock lock(mutex_);
  while (!is_stopping_) {
    const bool is_idle = !HasStreams() || is_asking_;
    if (!is_idle && (due_.HasPassed() || (!give_up_ && IsOutdated()))) {
      is_asking_ = true;
      latest_.answer_by = engine::Deadline::After(2 * kPushPatience).EarlierOf(latest_.answer_by);
      return true;
    }
    changed_.WaitUntil(mutex_, is_idle ? engine::Deadline::Infinite() : due_);
  }
  return false;
}

void KillPush::Publish(const absl::StatusOr<engine::ViewPtr>& view) {
  const auto list = view.ok() ? signer_.Sign(ProvenView(*view)) : view.status();
  bool is_news = false;
  {
    engine::MutexLock lock(mutex_);
    is_asking_ = false;
    if (list.ok()) {
      latest_.answer_by = engine::Deadline::Infinite();
    }
    due_ = engine::Deadline::After(list.ok() ? kPushCheckInterval : kPushRetryInterval);
    if (list.ok() && (*list)->digest == KillDigest(**view)) {
      is_news = latest_.list == nullptr || latest_.list->digest != (*list)->digest;
      latest_.list = *list;
      latest_.view = *view;
    }
    if (list.ok() || !HasStreams()) {
      give_up_.reset();
    } else if (!give_up_) {
      give_up_ = engine::Deadline::After(kPushPatience);
    } else if (give_up_->HasPassed()) {
      ++latest_.outages;
      is_news = true;
    }
  }
  changed_.Signal();
  if (is_news) {
    WakeAll();
  }
}

}  // namespace api
