#include "api/policy/watcher.h"

#include <atomic>
#include <filesystem>
#include <fstream>

#include <absl/strings/str_format.h>

#include "api/policy/assign.h"
#include "tests/api/policy/fixture.h"
#include "tests/support/poll.h"

namespace api::policy {
namespace {

using std::chrono::milliseconds;

void Await(const std::function<bool()>& condition) {
  EXPECT_TRUE(support::WaitFor(condition, engine::Deadline::After(std::chrono::seconds(30)),
                               milliseconds(1)));
}

// Unless a test changes the options, no timer fires.
class PolicyWatcherTest : public PolicyTest {
 protected:
  void Start(const std::string& directory = "") {
    options.before_read = [this] {
      ++reads;
      Await([this] { return !is_disk_hung; });
    };
    watcher = std::make_unique<Watcher>(Path(directory), options);
  }

  // Asks as a request does, and returns the org.
  std::string Ask() {
    is_released = false;
    if (watcher->AfterReload([this] { is_released = true; })) {
      Await([this] { return is_released.load(); });
    }
    const Current current = watcher->Get();
    return (current.good ? current.good->org : "none") + (current.is_stale ? " stale" : "");
  }

  static constexpr std::chrono::hours kNever{1};
  WatcherOptions options{kNever, kNever, kNever};
  std::atomic<int> reads = 0;
  std::atomic<bool> is_disk_hung = false;
  std::atomic<bool> is_released = false;
  std::unique_ptr<Watcher> watcher;
};

TEST_F(PolicyWatcherTest, TheNextRequestSeesASameSizeEditWithTheOldTime) {
  options.max_settle = {};
  Start();
  const auto time = std::filesystem::last_write_time(Path("halos.yaml"));
  for (int i = 100; i < 110; ++i) {
    Write("halos.yaml", "org: " + std::to_string(i));
    std::filesystem::last_write_time(Path("halos.yaml"), time);
    ASSERT_EQ(Ask(), std::to_string(i));
  }
}

TEST_F(PolicyWatcherTest, RequestsDoNotReadAnUnchangedDirectory) {
  Write("policy/halos.yaml", "org: a");
  Start("policy");
  Write("neighbour", "text");
  EXPECT_EQ(Ask(), "a");
  EXPECT_EQ(reads, 1);
}

TEST_F(PolicyWatcherTest, M02TheLastGoodPolicyStaysUntilTheFilesAreFixed) {
  Start();
  Write("halos.yaml", "org: next");
  Write("new/deep/a.yaml", "{{{");
  EXPECT_EQ(Ask(), "acme stale");
  Write("notes.txt", "This does not cause another try.");
  Ask();
  EXPECT_EQ(watcher->counts().refused_total, 1U);
  watcher->Reload();
  Ask();
  EXPECT_EQ(watcher->counts().refused_total, 2U);
  Write("new/deep/a.yaml", Doc("Unit", "unowned"));
  EXPECT_EQ(Ask(), "acme stale");
  std::filesystem::remove_all(Path("new"));
  EXPECT_EQ(Ask(), "next");
}

TEST_F(PolicyWatcherTest, AMissingDirectoryAppearsAndItsLinkIsSwapped) {
  Start("sync/current/policy");
  EXPECT_EQ(Ask(), "none");
  for (const std::string revision : {"a", "b", "c"}) {
    Write("sync/.trees/" + revision + "/policy/halos.yaml", "org: " + revision);
    EXPECT_NE(Ask(), revision);
    Link("sync/current", "../sync/.trees/" + revision);
    EXPECT_EQ(Ask(), revision);
  }
  Link("sync/current", "current");
  EXPECT_EQ(Ask(), "c stale");
}

TEST_F(PolicyWatcherTest, AConfigMapVolumeIsFollowed) {
  Link("halos.yaml", "..data/halos.yaml");
  Link("toggles", "..data/toggles");
  Start();
  for (const std::string revision : {"a", "b"}) {
    Write(".." + revision + "/halos.yaml", "org: " + revision);
    Write(".." + revision + "/toggles/t.yaml", Doc("Toggle", revision));
    Link("..data", ".." + revision);
    ASSERT_EQ(Ask(), revision);
    EXPECT_TRUE(watcher->Get().good->FindToggle(revision));
  }
  Write("..b/halos.yaml", "org: edited");
  EXPECT_EQ(Ask(), "edited");
}

TEST_F(PolicyWatcherTest, TheTimerReloadsWithoutARequest) {
  options.interval = milliseconds(5);
  Start();
  Write("halos.yaml", "org: next");
  Await([this] { return watcher->Get().good->org == "next"; });
}

TEST_F(PolicyWatcherTest, AHalfWrittenFileIsNotLoaded) {
  Start();
  std::ofstream file(Path("halos.yaml"));
  file << "org: half" << std::flush;
  watcher->Reload();
  Await([this] { return reads > 3 || watcher->Get().good->org != "acme"; });
  file << "\nbroken";
  file.close();
  EXPECT_EQ(Ask(), "acme stale");
}

TEST_F(PolicyWatcherTest, AHungDiskHoldsRequestsOnlyOnce) {
  options.max_wait = milliseconds(10);
  Start();
  Await([this] { return Ask() == "acme"; });
  is_disk_hung = true;
  Write("halos.yaml", "org: next");
  EXPECT_EQ(Ask(), "acme stale");
  EXPECT_FALSE(watcher->AfterReload([] {}));
  is_disk_hung = false;
  Await([this] { return Ask() == "next"; });
}

TEST_F(PolicyWatcherTest, StoppingReleasesTheWaiters) {
  Start();
  is_disk_hung = true;
  watcher->Reload();
  if (!watcher->AfterReload([this] { is_disk_hung = false; })) {
    is_disk_hung = false;
    FAIL() << "The request did not wait for the reload.";
  }
  watcher.reset();
  EXPECT_FALSE(is_disk_hung);
}

TEST_F(PolicyWatcherTest, ARefusedPolicyStopsTheWorkloadRulesThatItChanges) {
  Start();
  const auto rules_after = [this](const char* audience, const char* more_rules) {
    WriteRoot(absl::StrFormat(R"(workloads: {audience: %s,
        issuers: [{name: ci, url: 'https://ci.example.com', tenantClaim: t}],
        rules: [&a {name: a, issuer: ci, match: {t: acme}, subject: 'workload:a'}, %s]})",
                              audience, more_rules));
    Ask();
    const Current current = watcher->Get();
    std::string names;
    for (const WorkloadRule& rule : current.good->workloads.rules) {
      names += rule.name;
    }
    return absl::StrFormat("[%s] tightened %d skipped %d", names, watcher->counts().tightened_total,
                           watcher->counts().workload_rules_skipped);
  };
  EXPECT_EQ(rules_after("x", "{<<: *a, name: b}, {<<: *a, name: c}"),
            "[abc] tightened 0 skipped 0");
  EXPECT_EQ(rules_after("x", "{<<: *a, name: b, match: {}}, {<<: *a, name: d}"),
            "[a] tightened 1 skipped 2");
  Write("a.yaml", "{{{");
  EXPECT_EQ(rules_after("y", ""), "[] tightened 2 skipped 3");
  Write("a.yaml", "");
  EXPECT_EQ(rules_after("y", ""), "[a] tightened 2 skipped 0");
}

TEST_F(PolicyWatcherTest, ARefusedPolicyEndsTheGrantsThatItRemovesAndGivesNone) {
  const auto write = [this](const char* admins, const char* editors) {
    WriteRoot(
        absl::StrFormat("identity: {adminGroups: [%1$s], teams: [{groups: [%2$s], role: editor}], "
                        "roleBindings: [{role: viewer, users: [%1$s]}]}",
                        admins, editors));
  };
  const auto holders = [this] {
    std::string text = Ask();
    const Current current = watcher->Get();
    for (const std::string group : {"a", "b", "c", "x", "y", "z"}) {
      text += GrantsOf(*current.good, "", Names{group}).empty() ? "" : " " + group;
      // Each group of admins has a user of its name.
      EXPECT_EQ(RolesOf(*current.good, group, {}).size(),
                RolesOf(*current.good, "", Names{group}).size());
    }
    return text;
  };
  write("a, b", "x, y");
  Start();
  EXPECT_EQ(holders(), "acme a b x y");
  Write("a.yaml", "{{{");
  EXPECT_EQ(holders(), "acme stale a b x y");
  write("b, c", "y, z");
  EXPECT_EQ(holders(), "acme stale b y");
  Write("a.yaml", "");
  EXPECT_EQ(holders(), "acme b c y z");
}

}  // namespace
}  // namespace api::policy
