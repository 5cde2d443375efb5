#include "api/control/console/changes.h"

#include "api/identity/user_id.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "schemas/streams.h"

namespace api {
namespace {

constexpr std::size_t kMaxChangeStreams = 1000;
constexpr std::size_t kMaxChangeStreamsPerUser = 16;
constexpr engine::Duration kPauseAfterChange = std::chrono::milliseconds(500);
constexpr engine::Duration kPauseWithoutChange = std::chrono::milliseconds(150);
constexpr engine::Duration kChangesHeartbeat = std::chrono::seconds(10);
constexpr engine::Duration kChangesPatience = std::chrono::seconds(2);
constexpr engine::Duration kReleaseCheckInterval = std::chrono::seconds(1);

bool HaveSourcesChanged(const ListSources& before, const ListSources& now) {
  return before.view == nullptr || before.view->tx != now.view->tx || before.audit != now.audit ||
         before.policy != now.policy || before.releases != now.releases;
}

}  // namespace

class ChangeFeed::Listener final : public BodySource {
 public:
  Listener(ChangeFeed& feed, Call call, const Sample& first)
      : feed_(feed),
        call_(std::move(call)),
        seen_(first.number),
        versions_(VersionsFor(call_.caller, first.sources)),
        greeting_("retry: 1000\n" + Event({}, *first.sources.view)) {}

  ~Listener() override {
    engine::MutexLock lock(feed_.mutex_);
    feed_.wakes_.erase(this);
    feed_.users_.erase(feed_.users_.find(CanonicalUser(call_.caller.actor)));
  }

  void Start(std::function<void()> wake) override {
    engine::MutexLock lock(feed_.mutex_);
    feed_.wakes_[this] = std::move(wake);
  }

  Piece Next() override {
    if (!greeting_.empty()) {
      return {std::exchange(greeting_, "")};
    }
    if (is_ending_) {
      return LastEvent("shutdown");
    }
    const Sample sample = feed_.latest();
    if (sample.number <= seen_) {
      return {};
    }
    seen_ = sample.number;
    if (sample.is_store_away) {
      return LastEvent("store");
    }
    const engine::ViewPtr& view = sample.sources.view;
    if (!GUARD("changes.session", feed_.admission_.StillAdmits(call_, ProvenView(view)))) {
      return LastEvent("session");
    }
    JsonArray lists;
    for (const auto& [list, version] : VersionsFor(call_.caller, sample.sources)) {
      if (std::exchange(versions_[list], version) != version) {
        lists.emplace_back(list);
      }
    }
    return {!lists.empty() || heartbeat_.HasPassed() ? Event(lists, *view) : ""};
  }

  void End() override { is_ending_ = true; }

 private:
  static Piece LastEvent(const std::string& reason) {
    return {"event: end\ndata: {\"reason\":\"" + reason + "\"}\n\n", true};
  }

  std::string Event(const JsonArray& lists, const engine::View& view) {
    heartbeat_ = engine::Deadline::After(kChangesHeartbeat);
    JsonObject data;
    if (!lists.empty()) {
      data["lists"] = lists;
    }
    if (call_.caller.is_admin) {
      data["tx"] = engine::Raw(view.tx);
    }
    const std::string name = lists.empty() ? "live" : "change";
    return "event: " + name + "\ndata: " + CanonicalJson(data) + "\n\n";
  }

  ChangeFeed& feed_;
  const Call call_;
  std::uint64_t seen_;
  ListVersions versions_;
  engine::Deadline heartbeat_ = engine::Deadline::Infinite();
  std::string greeting_;
  bool is_ending_ = false;
};

ChangeFeed::ChangeFeed(const Host& host, policy::Source* policy, ReleaseCache* releases)
    : store_(host.store), admission_(host.admission), policy_(policy), releases_(releases) {}

Response ChangeFeed::Listen(const Call& call, const ProvenView& view) {
  const std::string user = CanonicalUser(call.caller.actor);
  Sample first{.sources = SourcesBesideView()};
  first.sources.view = view.ptr();
  {
    engine::MutexLock lock(mutex_);
    if (!GUARD("changes.per-user", users_.count(user) < kMaxChangeStreamsPerUser)) {
      return ControlError(429, "you have too many open pages").With("Retry-After", "10");
    }
    if (!GUARD("changes.bounded", users_.size() < kMaxChangeStreams)) {
      return ControlError(503, "this server has too many open pages").With("Retry-After", "10");
    }
    users_.insert(user);
    first.number = begun_;  // A sample that is under way may be older than `view`.
  }
  Response response;
  response.content_type = "text/event-stream";
  response.source = std::make_shared<Listener>(*this, call, first);
  return response.With("X-Accel-Buffering", "no");
}

void ChangeFeed::Tick() {
  Sample sample;
  {
    engine::MutexLock lock(mutex_);
    if (users_.empty()) {
      latest_ = {};  // An old view would keep its state in memory.
      give_up_ = engine::Deadline::Infinite();
    }
    if (users_.empty() || !due_.HasPassed()) {
      return;
    }
    due_ = engine::Deadline::Infinite();
    give_up_ = give_up_.EarlierOf(engine::Deadline::After(kChangesPatience));
    sample.number = ++begun_;
  }
  if (policy_ != nullptr) {
    policy_->AfterReload([] {});  // This starts a reload if a file has changed.
    CheckReleases();
  }
  // The view comes last, so it has every logout that came before one of these changes.
  sample.sources = SourcesBesideView();
  store_.main().coalescer().JoinProven(
      [weak = weak_from_this(), sample](const absl::StatusOr<engine::ViewPtr>& view) {
        if (const auto feed = weak.lock()) {
          feed->Publish(sample, view);
        }
      });
}

ListSources ChangeFeed::SourcesBesideView() const {
  const policy::Current current = policy_ == nullptr ? policy::Current() : policy_->Get();
  const engine::ViewPtr lane = store_.audit().Last();
  const engine::StreamView& audit = *lane->Find(schemas::kAuditStream);
  return {.view = nullptr,
          .audit = engine::Raw(audit.digest) + (audit.health.ok() ? 0 : 1),
          .policy = engine::Checksum64(current.good == nullptr ? "" : current.good->digest) +
                    (current.is_stale ? 1 : 0),
          .releases = releases_version_};
}

// The cache refreshes old entries in the background, and a later check sees the result.
void ChangeFeed::CheckReleases() {
  const std::shared_ptr<const policy::Policy> org = policy_->Get().good;
  if (releases_ == nullptr || org == nullptr || !releases_due_.HasPassed()) {
    return;
  }
  releases_due_ = engine::Deadline::After(kReleaseCheckInterval);
  std::uint64_t version = 0;
  for (const policy::Ring& ring : org->rings) {
    auto state = releases_->List(org->org, {ring.name}, engine::Deadline::After({})).front();
    state.channels.push_back(state.ring);
    for (const releases::PointerState& channel : state.channels) {
      version += channel.is_suspicious ? 1 : 0;
      if (const auto& pointer = channel.pointer) {
        version +=
            engine::Checksum64(channel.name + pointer->digest + std::to_string(pointer->seq));
      }
    }
  }
  releases_version_ = version;
}

// Without news nobody is woken, because the transport asks each listener once a second anyway.
void ChangeFeed::Publish(Sample sample, const absl::StatusOr<engine::ViewPtr>& view) {
  sample.sources.view = view.value_or(nullptr);
  sample.is_store_away = !view.ok();
  engine::MutexLock lock(mutex_);
  const bool is_news = view.ok() ? HaveSourcesChanged(latest_.sources, sample.sources)
                                 : GUARD_AGAINST("changes.outage", give_up_.HasPassed());
  due_ = engine::Deadline::After(is_news ? kPauseAfterChange : kPauseWithoutChange);
  if (view.ok() || is_news) {
    latest_ = std::move(sample);
  }
  if (view.ok()) {
    give_up_ = engine::Deadline::Infinite();
  }
  if (is_news) {
    for (const auto& [listener, wake] : wakes_) {
      wake();
    }
  }
}

ChangeFeed::Sample ChangeFeed::latest() const {
  engine::MutexLock lock(mutex_);
  return latest_;
}

std::size_t ChangeFeed::listeners() const {
  engine::MutexLock lock(mutex_);
  return users_.size();
}

}  // namespace api
