// Leaders die at every point of a tick, in this process and on the test's clock.

#include <absl/strings/str_format.h>

#include "api/control/controller/leader.h"
#include "api/policy/load.h"
#include "api/policy/rollouts/state.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/memory/memory.h"
#include "projections/all.h"
#include "projections/kill_list.h"
#include "tests/control_plane/controller/site.h"
#include "tests/support/clocks.h"
#include "tests/support/seeded_random.h"

namespace plane {
namespace {

constexpr std::chrono::minutes kCrashLeaseTtl(30);
constexpr int kNoDeath = -1;

// A World outlives its leaders. It is their store, their forge and their webhook.
//
// Each commit and each call has a point before it and one after it. From the fatal point on,
// nothing that the leader does reaches the world.
class World : public api::controller::TermStore {
 public:
  World(const api::policy::Policy& policy, api::evidence::Source& evidence, std::uint64_t seed)
      : policy_(policy), evidence_(evidence), random_(seed) {}

  // A new leader takes over and runs one tick. Returns the number of points that it passed.
  int Lead(int fatal_point, bool has_bad_receivers) {
    clock_.Advance(kCrashLeaseTtl + std::chrono::seconds(1));
    const auto lease = Must(memory_->leases().Acquire("controller", "leader", kCrashLeaseTtl,
                                                      engine::Deadline::Infinite()));
    engine::Term term{{"controller", "leader", lease.token}, engine::Duration::max(), clock_};
    fenced_.emplace(*journal_, term);
    points_ = 0;
    fatal_point_ = fatal_point;
    has_bad_receivers_ = has_bad_receivers;
    is_dead_ = false;
    const auto late = std::exchange(late_, {});
    api::controller::Controller({.evidence = &evidence_,
                                 .forge = std::bind_front(&World::Open, this),
                                 .search = std::bind_front(&World::Search, this),
                                 .channels = {{"webhook", std::bind_front(&World::Post, this)}},
                                 .clock = &clock_,
                                 .random = &random_})
        .RunTick(*this, &policy_)
        .IgnoreError();
    for (const auto& arrive : late) {
      arrive();
    }
    fenced_.reset();
    return points_;
  }

  // Returns all that the leaders did. A receiver drops a repeated id.
  std::string Outcome() {
    std::string text;
    for (const auto& [branch, intent] : pulls_) {
      text += "pr " + branch + "\n";
    }
    for (const auto& [event, ids] : events_) {
      text += absl::StrFormat("%d of %s\n", ids.size(), event);
    }
    const engine::ViewPtr view = journal_->main().Last();
    for (const auto& [id, effect] : Must(api::controller::ReadOutbox(*view))) {
      text += effect.state == "done" ? "" : effect.state + " " + effect.subject() + "\n";
    }
    return text + absl::StrFormat("%d kills, %d needless repeats, %d entries of history\n",
                                  Raw(view->Find(schemas::kKillSwitchStream)->position),
                                  needless_repeats_,
                                  Must(api::rollouts::State::In(*view, "harmful")).history.size());
  }

  int Below(int bound) {
    return static_cast<int>(random_.NextU64() % static_cast<unsigned>(bound));
  }

  bool HasPassed(engine::Timestamp /*time*/) override { return true; }
  bool leads() const override { return !is_dead_; }
  absl::StatusOr<engine::ViewPtr> CatchUp() override { return fenced_->CatchUp(); }
  absl::StatusOr<engine::ViewPtr> Commit(const engine::FencedWriter::Body& body) override {
    RETURN_IF_ERROR(Point());
    auto view = fenced_->Commit(body);
    RETURN_IF_ERROR(Point());
    return view;
  }

 private:
  enum class Manner { kPrompt, kAnswersLate, kArrivesLate, kArrivesTwice, kNeverArrives };

  absl::Status Point() {
    is_dead_ = is_dead_ || points_++ == fatal_point_;
    return is_dead_ ? absl::CancelledError("the leader is dead") : absl::OkStatus();
  }

  Manner NextManner() { return has_bad_receivers_ ? Manner{Below(5)} : Manner::kPrompt; }

  absl::Status AnswerIn(Manner manner, const api::proposals::Limit& limit) {
    RETURN_IF_ERROR(Point());
    if (manner == Manner::kPrompt || manner == Manner::kArrivesTwice) {
      return absl::OkStatus();
    }
    clock_.Advance(
        std::min<engine::Duration>(limit.deadline.Remaining(), std::chrono::seconds(10)));
    return absl::DeadlineExceededError("no answer");
  }

  absl::StatusOr<std::string> Search(const std::string& intent, const api::proposals::Limit&) {
    const bool exists =
        std::ranges::any_of(pulls_, [&intent](const auto& pull) { return pull.second == intent; });
    return exists ? Forge::UrlOf(1) : "";
  }

  // Unlike a real forge, this one accepts a second pull request for a branch.
  absl::StatusOr<std::string> Open(const api::proposals::PullRequest& request,
                                   const api::proposals::Limit& limit) {
    RETURN_IF_ERROR(Point());
    const Manner manner = NextManner();
    if (manner != Manner::kNeverArrives &&
        !(request.is_repeated && !Search(request.intent, limit)->empty())) {
      pulls_.emplace(request.branch_prefix, request.intent);
    }
    RETURN_IF_ERROR(AnswerIn(manner, limit));
    return Forge::UrlOf(1);
  }

  absl::Status Post(const api::JsonValue& event, const api::proposals::Limit& limit) {
    RETURN_IF_ERROR(Point());
    const std::string id = api::TextAt(event, "id");
    for (const auto& [other, effect] :
         Must(api::controller::ReadOutbox(*journal_->main().Last()))) {
      needless_repeats_ += other == id && !effect.is_pending() ? 1 : 0;
    }
    const auto arrive = [this, id, event] {
      events_[api::TextAt(event, "experiment") + " " + api::TextAt(event, "verdict")].insert(id);
    };
    const Manner manner = NextManner();
    if (manner == Manner::kArrivesLate || manner == Manner::kArrivesTwice) {
      late_.emplace_back(arrive);
    }
    if (manner != Manner::kArrivesLate && manner != Manner::kNeverArrives) {
      arrive();
    }
    return AnswerIn(manner, limit);
  }

  const api::policy::Policy& policy_;
  api::evidence::Source& evidence_;
  support::SeededRandom random_;
  support::HandClock clock_;
  std::unique_ptr<engine::Engine> memory_ = engine::memory::Open(schemas::Streams(), clock_);
  std::unique_ptr<api::Store> journal_ = Must(api::Store::Open(
      *memory_, projections::MainProjections(), projections::AuditProjections(), {}));
  std::optional<api::controller::FencedStore> fenced_;

  int points_ = 0;
  int fatal_point_ = kNoDeath;
  bool is_dead_ = false;
  bool has_bad_receivers_ = false;
  std::multimap<std::string, std::string> pulls_;
  std::map<std::string, std::set<std::string>> events_;
  std::vector<std::function<void()>> late_;  // These arrive after the next leader's tick.
  int needless_repeats_ = 0;
};

class CrashTest : public Site {};
ON_STORES(CrashTest, "Files");

TEST_P(CrashTest, EachEventGetsOnePullRequestAndOneNotificationWhereverLeadersDie) {
  constexpr char kExpected[] = R"(pr halos/rollout-harmful-rollback
pr halos/rollout-healthy-last
pr halos/status-concluded-better
pr halos/status-paused-worse
1 of better promote
1 of harmful-exp rollback
1 of healthy-exp advance
1 of worse rollback
2 kills, 0 needless repeats, 7 entries of history
)";
  Replace("policy/policy.yaml", "status: running", "status: draft");
  Write("policy/a.yaml", GuardedExperiment("better") + GuardedExperiment("worse") +
                             CanaryRollout("harmful") + CanaryRollout("healthy"));
  MakeBetter("better");
  MakeBetter("healthy-exp");
  MakeWorse("worse");
  MakeWorse("harmful-exp");
  const auto policy = Must(api::policy::Load(PathOf("policy")));
  engine::SetLogLevel(engine::Severity::kError);
  support::SeededRandom random;
  const int points = World(*policy, clickhouse, 0).Lead(kNoDeath, false);
  EXPECT_GT(points, 50);
  for (int run = 0; run < 1000 && !HasFailure(); ++run) {
    World world(*policy, clickhouse, random.NextU64());
    // The first runs meet every point of an undisturbed tick.
    world.Lead(run % points, run >= points);
    for (int deaths = world.Below(3); deaths > 0; --deaths) {
      world.Lead(world.Below(points), true);
    }
    world.Lead(kNoDeath, false);
    world.Lead(kNoDeath, false);
    EXPECT_EQ(world.Outcome(), kExpected) << "run " << run;
  }
  engine::SetLogLevel(engine::Severity::kInfo);
}

}  // namespace
}  // namespace plane
