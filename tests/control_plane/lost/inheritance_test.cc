// A detached store accepts no credential of its original, and finishes none of its work.

#include "api/cli/store/inheritance.h"

#include "api/dispatch/commit.h"
#include "engine/memory/memory.h"
#include "projections/all.h"
#include "projections/devices/devices.h"
#include "projections/lineage.h"
#include "tests/control_plane/devices/calls.h"
#include "tests/control_plane/lost/lost_plane.h"
#include "tests/control_plane/requests/forge.h"

namespace plane {
namespace {

class InheritanceTest : public LostPlane {
 protected:
  // On Postgres it makes a fork, which the servers then use.
  void Detach() {
    Must(a().server->Stop());
    if (GetParam() == "Files") {
      Halo({"store", "detach", "--data-dir", store->data_dir(), "--yes"});
      return;
    }
    Must(support::Sql(store->owner_url(), "delete from halo_beats"));
    original_ = std::exchange(store, Must(support::TestStore::OnFiles()));
    Halo({"store", "copy", original_->flags()[0], original_->flags()[1], "--to-data-dir",
          store->data_dir()});
  }
  static void Halo(const std::vector<std::string>& args) {
    const support::Finished done = Must(support::RunHalo(args));
    EXPECT_EQ(done.exit.code, 0) << done.err;
  }

  std::string ServiceToken() {
    return a().Post("/api/v1/service-tokens", R"({"name":"ci","role":"viewer"})").At("/token");
  }
  int StatusOf(const std::string& service_token) {
    return a().Get("/api/v1/killswitch", Bearer(service_token)).status;
  }
  std::string AskForRing(const std::string& user) {
    return a()
        .Post("/api/v1/requests", R"({"kind":"ring-opt-in","item":"beta","justification":"j"})",
              Session(user))
        .At("/id");
  }
  std::vector<std::string> TargetsOfPendingEffects() {
    const Answer list = a().Get("/api/v1/effects");
    std::vector<std::string> targets;
    for (const api::JsonValue& effect : api::ListAt(list.json, "effects")) {
      if (api::TextAt(effect, "state") == "pending") {
        targets.push_back(api::TextAt(effect, "target"));
      }
    }
    return targets;
  }

 private:
  std::unique_ptr<support::TestStore> original_;
};
ON_BOTH_STORES(InheritanceTest);

TEST_P(InheritanceTest, NoStoredCredentialOfTheOriginalPasses) {
  Start();
  const std::string token = ServiceToken();
  const Device device = Enroll();
  const std::string enrollment = EnrollmentToken();
  ASSERT_EQ(StatusOf(token), 200);
  Detach();
  Start();
  EXPECT_EQ(StatusOf(token), 401);
  EXPECT_EQ(StatusFor(device), 401);
  EXPECT_EQ(Redeem(a(), enrollment).Said(), kBadToken);
  EXPECT_EQ(StatusOf(ServiceToken()), 200);
  EXPECT_EQ(StatusFor(Enroll()), 200);
  Halo({"audit", "verify", "--data-dir", store->data_dir()});
}

class InheritedWorkTest : public InheritanceTest {};
ON_STORES(InheritedWorkTest, "Files");

TEST_P(InheritedWorkTest, NoLostCredentialOfTheOriginalComesBack) {
  Begin();
  BackUp();
  const std::string token = ServiceToken();
  const Device device = Enroll();
  Cluster("lost");
  ASSERT_NO_FATAL_FAILURE(Lose());
  ASSERT_EQ(Listed(3).size(), 3U);
  Detach();
  Start();
  EXPECT_EQ(a().Post("/api/v1/recovery/apply", R"({"all":true})").Count("/applied"), 1);
  EXPECT_EQ(StatusOf(token), 401);
  EXPECT_EQ(StatusFor(device), 401);
}

TEST_P(InheritedWorkTest, NoPullRequestOrNotificationOfTheOriginalWaits) {
  Replace("policy/halos.yaml", "  enabled: true\n",
          "  enabled: true\n  requestable: [ring-opt-in]\n");
  Write("policy/beta.yaml",
        "apiVersion: halos.dev/v1\nkind: Ring\nname: beta\norder: -1\nprofile: base\n"
        "membership:\n  users:\n    - bob@example.com\n  optIn: true\n");
  const Forge forge(PathOf("forge"), PathOf("policy"));
  portal["policyRepoDir"] = forge.Clone("a");
  const support::ReservedAddress closed_port;
  const auto start_with_webhook = [&] {
    flags["notify-webhook-url-file"] = Write("hook", "http://" + closed_port.text() + "/");
    flags["notify-webhook-events"] = "requests";
    Start(forge.Environment());
    flags.erase("notify-webhook-url-file");
    flags.erase("notify-webhook-events");
  };
  start_with_webhook();
  ASSERT_EQ(a().Post("/api/v1/requests/" + AskForRing(kAlice) + "/approve", "", As(kCarol)).status,
            200);
  forge.BeforeGh("exit 1");
  const std::string waiting = AskForRing("dora@example.com");
  ASSERT_EQ(a().Post("/api/v1/requests/" + waiting + "/approve", "", As(kCarol)).status, 502);
  ASSERT_TRUE(Eventually([&] { return TargetsOfPendingEffects().size() == 3; }));
  Must(a().server->Stop());
  // No notification is planned for this request yet.
  Start(forge.Environment());
  AskForRing("erin@example.com");
  Detach();

  start_with_webhook();
  const std::string own = AskForRing("fay@example.com");
  EXPECT_TRUE(Eventually([&] { return std::ranges::count(TargetsOfPendingEffects(), own) == 1; }));
  EXPECT_THAT(TargetsOfPendingEffects(), testing::ElementsAre(own));
  // A server tends the pull request of each effect that it lists.
  EXPECT_THAT(a().Get("/api/v1/effects").body, Not(HasSubstr(Forge::UrlOf(1))));
}

// The devices' revocations are too large for one transaction.
TEST(LargeInheritanceTest, AnInterruptedDetachLeavesTheIdAndCanBeRepeated) {
  constexpr int kDevices = 5000;
  const auto engine = Must(
      absl::StatusOr<std::unique_ptr<engine::Engine>>(engine::memory::Open(schemas::Streams())));
  const auto store = Must(api::Store::Open(*engine, projections::MainProjections(),
                                           projections::AuditProjections(), {}));
  for (int first = 0; first < kDevices; first += 1000) {
    const auto enroll = [first](const engine::DecideContext& context) {
      engine::Proposal proposal;
      for (int i = first; i < first + 1000; ++i) {
        const std::string id = std::to_string(i) + std::string(480, 'x');
        proposal.records.push_back(projections::DraftDevice(
            {id, kAlice, kAlice, {}, std::to_string(i), context.clock, {INT64_MAX}},
            context.footprint));
      }
      return proposal;
    };
    Must(api::Commit(store->committer(), enroll, engine::Deadline::Infinite()));
  }
  const auto count_live = [&store] {
    const engine::ViewPtr view = store->main().Last();
    const auto* devices = Must(engine::ImageIn<projections::Devices>(*view));
    return std::ranges::count_if(devices->All(),
                                 [&](const auto* device) { return devices->IsLive(*device, {}); });
  };
  const std::string id = projections::StoreIdIn(*store->main().Last());
  const engine::Proposal detach{.records = {},
                                .audit = engine::AuditDraft{"halo-store", "store.detach", id},
                                .handling = {.audits_alone = true, .detaches = true}};
  int transactions = 0;
  EXPECT_TRUE(absl::IsCancelled(api::cli::DetachWithoutInheritance(*store, detach, [&] {
    return ++transactions > 1 ? absl::CancelledError() : absl::OkStatus();
  })));
  EXPECT_GT(count_live(), 0);
  EXPECT_EQ(projections::StoreIdIn(*store->main().Last()), id);
  Must(api::cli::DetachWithoutInheritance(*store, detach, [] { return absl::OkStatus(); }));
  EXPECT_EQ(count_live(), 0);
  EXPECT_NE(projections::StoreIdIn(*store->main().Last()), id);
}

}  // namespace
}  // namespace plane
