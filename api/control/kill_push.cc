#include "api/control/kill_push.h"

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

class KillPush::Watcher final : public BodySource {
 public:
  Watcher(KillPush& push, Call call, SignedKillListPtr first, std::uint64_t outages)
      : push_(push), call_(std::move(call)), outages_(outages), held_(std::move(first)) {}
  ~Watcher() override { push_.Leave(this, call_.caller.device); }

  void Start(std::function<void()> wake) override {
    engine::MutexLock lock(push_.mutex_);
    push_.wakes_[this] = std::move(wake);
  }

  Piece Next() override {
    if (!repeat_at_) {
      return {"retry: 1000\n" + Event()};
    }
    const Latest latest = ReadLatest();
    if (is_ending_ ||
        !GUARD("kill-push.outage", latest.outages == outages_ && !latest.answer_by.HasPassed())) {
      return {"", true};
    }
    if (latest.list == nullptr || latest.list->issued.at <= held_->issued.at) {
      return {};
    }
    if (!GUARD("kill-push.credential",
               push_.admission_.StillAdmits(call_, ProvenView(latest.view)))) {
      return {"", true};
    }
    if (latest.list->digest == held_->digest && !repeat_at_->HasPassed()) {
      return {};
    }
    held_ = latest.list;
    return {Event()};
  }

  void End() override { is_ending_ = true; }

 private:
  Latest ReadLatest() const {
    engine::MutexLock lock(push_.mutex_);
    return push_.latest_;
  }

  std::string Event() {
    repeat_at_ = engine::Deadline::After(kPushRepeat);
    return "event: killswitch\ndata: " + held_->envelope + "\n\n";
  }

  KillPush& push_;
  const Call call_;
  const std::uint64_t outages_;
  SignedKillListPtr held_;
  std::optional<engine::Deadline> repeat_at_;  // Empty before the first event.
  bool is_ending_ = false;
};

KillPush::KillPush(Host& host, KillSigner& signer)
    : store_(host.store),
      admission_(host.admission),
      signer_(signer),
      max_watchers_(MaxKillWatchers()),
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
  const std::string& device = call.caller.device;
  engine::MutexLock lock(mutex_);
  if (!GUARD("kill-push.per-device", devices_.count(device) < kMaxWatchesPerDevice)) {
    return ControlError(429, "this device has too many open watches").With("Retry-After", "60");
  }
  // A tenth of the places is kept for gateways.
  const bool has_share = device.empty() || devices_.size() < max_watchers_ * 9 / 10;
  if (!GUARD("kill-push.bounded", has_share && wakes_.size() < max_watchers_)) {
    return ControlError(503, "too many watchers; poll the kill list instead")
        .With("Retry-After", "10");
  }
  if (!device.empty()) {
    devices_.insert(device);
  }
  if (wakes_.empty()) {
    // A subscriber also makes a replica behind a pooler poll for commits.
    subscription_ = store_.recent().Subscribe([weak = weak_from_this()] {
      if (const auto push = weak.lock()) {
        push->OnNewView();
      }
    });
    changed_.Signal();
  }
  const auto watcher = std::make_shared<Watcher>(*this, call, std::move(first), latest_.outages);
  wakes_[watcher.get()] = [] {};
  Response response;
  response.content_type = "text/event-stream";
  response.source = watcher;
  return response.With("X-Accel-Buffering", "no");
}

void KillPush::Leave(Watcher* watcher, const std::string& device) {
  engine::MutexLock lock(mutex_);
  wakes_.erase(watcher);
  if (!device.empty()) {
    devices_.erase(devices_.find(device));
  }
  if (wakes_.empty()) {
    store_.recent().Unsubscribe(subscription_);
    latest_ = {};
    give_up_.reset();
  }
}

std::size_t KillPush::watchers() const {
  engine::MutexLock lock(mutex_);
  return wakes_.size();
}

bool KillPush::IsOutdated() const {
  return latest_.list == nullptr || latest_.list->digest != KillDigest(*store_.main().Last());
}

// This runs under the follower's lock, where the coalescer must not be called.
void KillPush::OnNewView() {
  engine::MutexLock lock(mutex_);
  if (!wakes_.empty() && IsOutdated()) {
    changed_.Signal();
  }
}

bool KillPush::WaitUntilDue() {
  engine::MutexLock lock(mutex_);
  while (!is_stopping_) {
    const bool is_idle = wakes_.empty() || is_asking_;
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
  std::vector<std::function<void()>> wakes;
  {
    engine::MutexLock lock(mutex_);
    is_asking_ = false;
    if (list.ok()) {
      latest_.answer_by = engine::Deadline::Infinite();
    }
    due_ = engine::Deadline::After(list.ok() ? kPushCheckInterval : kPushRetryInterval);
    bool is_news = false;
    if (list.ok() && (*list)->digest == KillDigest(**view)) {
      is_news = latest_.list == nullptr || latest_.list->digest != (*list)->digest;
      latest_.list = *list;
      latest_.view = *view;
    }
    if (list.ok() || wakes_.empty()) {
      give_up_.reset();
    } else if (!give_up_) {
      give_up_ = engine::Deadline::After(kPushPatience);
    } else if (give_up_->HasPassed()) {
      ++latest_.outages;
      is_news = true;
    }
    if (is_news) {
      for (const auto& [watcher, wake] : wakes_) {
        wakes.push_back(wake);
      }
    }
  }
  changed_.Signal();
  for (const std::function<void()>& wake : wakes) {
    wake();
  }
}

}  // namespace api
