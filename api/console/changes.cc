#include "api/console/changes.h"

#include <set>

#include "api/access/visibility.h"
#include "api/identity/user_id.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "projections/statuses/keys.h"
#include "schemas/streams.h"

namespace api {
namespace {

constexpr std::size_t kMaxChangeStreams = 1000;
constexpr std::size_t kMaxChangeStreamsPerUser = 16;
constexpr std::size_t kMaxAnnouncedResources = 50;
constexpr engine::Duration kPauseAfterChange = std::chrono::milliseconds(500);
constexpr engine::Duration kPauseWithoutChange = std::chrono::milliseconds(150);
constexpr engine::Duration kChangesHeartbeat = std::chrono::seconds(10);
constexpr engine::Duration kChangesPatience = std::chrono::seconds(2);
constexpr engine::Duration kReleaseCheckInterval = std::chrono::seconds(1);

bool HaveSourcesChanged(const ListSources& before, const ListSources& now) {
  return before.view == nullptr || before.view->tx != now.view->tx || before.audit != now.audit ||
         before.policy != now.policy || before.releases != now.releases;
}

// Returns the ids of the caller's resources that have changed since `seen`, or nothing if they are
// too many or not all known.
JsonArray ChangedResourceIds(const Caller& caller, const Recent& recent, const engine::View& view,
                             const engine::Cursors& seen) {
  std::set<std::string> ids;
  for (const engine::StreamCursor& before : seen) {
    const engine::StreamView& now = *view.Find(before.stream);
    const bool has_reports = now.stream == schemas::kStatusesStream;
    if ((!has_reports && now.stream != schemas::kResourcesStream) || now.digest == before.digest) {
      continue;
    }
    const auto rows = now.position > before.position
                          ? recent.Between(now.stream, before.position, now.position)
                          : std::nullopt;
    if (!rows) {
      return {};
    }
    for (const RecentPtr& row : *rows) {
      const std::string_view key = row->record.key;
      if (IsSeenBy(caller.tenant, row->record, row->before, view)) {
        ids.emplace(has_reports ? projections::StatusKey(key).resource_id : key);
      }
      if (ids.size() > kMaxAnnouncedResources) {
        return {};
      }
    }
  }
  return JsonTexts({ids.begin(), ids.end()});
}

}  // namespace

class ChangeFeed::Listener final : public Stream {
 public:
  Listener(ChangeFeed& feed, const Call& call, const std::string& user, const Sample& first)
      : Stream(feed, call, user),
        feed_(feed),
        seen_(first.number),
        versions_(VersionsFor(call.caller, first.sources)),
        cursors_(first.sources.view->cursors()),
        greeting_(Announce({}, *first.sources.view)) {}

  Piece Next() override {
    if (!greeting_.empty()) {
      return {std::exchange(greeting_, "")};
    }
    if (is_ending()) {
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
    if (!GUARD("changes.session", IsStillAdmitted(view))) {
      return LastEvent("session");
    }
    JsonArray lists;
    for (const auto& [list, version] : VersionsFor(call().caller, sample.sources)) {
      if (std::exchange(versions_[list], version) != version) {
        lists.emplace_back(list);
      }
    }
    const Recent& recent = feed_.store_.recent();
    const engine::Cursors before = cursors_;
    if (HaveOwnResourcesChanged(call().caller, recent, *view, cursors_)) {
      lists.emplace_back("resources");
    }
    cursors_ = view->cursors();
    const JsonArray ids = std::ranges::count(lists, JsonValue("resources")) > 0
                              ? ChangedResourceIds(call().caller, recent, *view, before)
                              : JsonArray();
    return {!lists.empty() || IsHeartbeatDue() ? Announce(lists, *view, ids) : ""};
  }

 private:
  Piece LastEvent(const char* reason) {
    return {Event("end", CanonicalJson(JsonObject{{"reason", reason}})), true};
  }

  std::string Announce(const JsonArray& lists, const engine::View& view,
                       const JsonArray& ids = {}) {
    JsonObject data;
    if (!ids.empty()) {
      data["resources"] = ids;
    }
    if (!lists.empty()) {
      data["lists"] = lists;
    }
    if (call().caller.is_admin) {
      data["tx"] = engine::Raw(view.tx);
    }
    return Event(lists.empty() ? "live" : "change", CanonicalJson(data));
  }

  ChangeFeed& feed_;
  std::uint64_t seen_;
  ListVersions versions_;
  engine::Cursors cursors_;
  std::string greeting_;
};

ChangeFeed::ChangeFeed(const Host& host, policy::Source* policy, ReleaseCache* releases)
    : EventFeed(host.admission,
                {.heartbeat = kChangesHeartbeat,
                 .most = kMaxChangeStreams,
                 .most_with_owner = kMaxChangeStreams,
                 .most_of_owner = kMaxChangeStreamsPerUser,
                 .too_many_of_owner =
                     ControlError(429, "you have too many open pages").With("Retry-After", "10"),
                 .too_many = "this server has too many open pages"}),
      store_(host.store),
      policy_(policy),
      releases_(releases) {}

Response ChangeFeed::Listen(const Call& call, const ProvenView& view) {
  const std::string user = CanonicalUser(call.caller.actor);
  Sample first{.sources = SourcesBesideView()};
  first.sources.view = view.ptr();
  engine::MutexLock lock(mutex_);
  if (std::optional<Response> refusal = RefuseIfFull(user)) {
    return *std::move(refusal);
  }
  first.number = begun_;  // A sample that is under way may be older than `view`.
  return Open(std::make_shared<Listener>(*this, call, user, first));
}

void ChangeFeed::Tick() {
  Sample sample;
  {
    engine::MutexLock lock(mutex_);
    if (!HasStreams()) {
      latest_ = {};  // An old view would keep its state in memory.
      give_up_ = engine::Deadline::Infinite();
    }
    if (!HasStreams() || !due_.HasPassed()) {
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
  bool is_news = false;
  {
    engine::MutexLock lock(mutex_);
    is_news =
        view.ok() ? HaveSourcesChanged(latest_.sources, sample.sources) : give_up_.HasPassed();
    due_ = engine::Deadline::After(is_news ? kPauseAfterChange : kPauseWithoutChange);
    if (view.ok() || is_news) {
      latest_ = std::move(sample);
    }
    if (view.ok()) {
      give_up_ = engine::Deadline::Infinite();
    }
  }
  if (is_news) {
    WakeAll();
  }
}

ChangeFeed::Sample ChangeFeed::latest() const {
  engine::MutexLock lock(mutex_);
  return latest_;
}

}  // namespace api
