// The numbers that the console shows.

#include <filesystem>
#include <fstream>

#include "engine/base/commit_times.h"
#include "tests/control_plane/console_api/fixture.h"

namespace plane {
namespace {

class ConsoleFiguresTest : public ConsolePlane {};
ON_STORES(ConsoleFiguresTest, "Files");

TEST_P(ConsoleFiguresTest, TheSummaryCountsKillsRequestsAndCommits) {
  Start();
  KillCanary();
  AskForWiki(kAlice);
  AskForWiki(kCarol);
  const Answer requests = a().Get("/api/v1/requests");
  a().Post("/api/v1/requests/" + requests.At("/1/id") + "/deny");
  const Answer summary = a().Get("/api/v1/summary");
  for (const char* count : {"/kills/total", "/requests/pending"}) {
    EXPECT_EQ(summary.At(count), "1") << count;
  }
  EXPECT_EQ(summary.At("/runningExperiments"), "0");  // The only one is killed.
  EXPECT_EQ(summary.At("/requests/oldestAt"), requests.At("/0/createdAt"));
  EXPECT_GE(std::stoi(summary.At("/commits/hour/count")), 4);
  EXPECT_EQ(a().Get("/api/v1/summary", Session(kAlice, {"viewers"})).At("/requests"), "<absent>");
  EXPECT_EQ(Each(a().Get("/api/v1/experiments/opus-canary/history"), "", "/action"),
            "experiment.kill");
  EXPECT_EQ(a().Get("/api/v1/experiments/none/history").Said(), "404 experiment not found");
}

TEST_P(ConsoleFiguresTest, ReachFollowsEnrollmentsAndThePolicy) {
  users.emplace_back("zoë@example.com");  // She is in `ga` and gets the treatment.
  Write("policy/child.yaml",
        "{apiVersion: halos.dev/v1, kind: Profile, name: child, extends: base}");
  Replace("policy/policy.yaml", "order: 1\nprofile: base", "order: 1\nprofile: child");
  Start();
  SendReport(a(), Enroll().token, R"(,"experiment":"opus-canary","killed":true)");
  SendReport(a(), Enroll().token, R"(,"experiment":"opus-canary")");
  Enroll(kCarol);
  const Device last = Enroll(users.back());
  EXPECT_EQ(a().Get("/api/v1/reach").At(""),
            R"({"experiments":{"opus-canary":{"hosts":2,"killedHosts":1,"people":3,"treated":1,)"
            R"("variants":{"control":2,"treatment":1}}},"people":3,"rings":{)"
            R"("canary":{"mcpPeople":1,"people":1,"profile":"child"},)"
            R"("ga":{"mcpPeople":3,"people":2,"profile":"base"},)"
            R"("team":{"mcpPeople":3,"people":0,"profile":"base"}},"toggles":{"github-mcp":2}})");
  Replace("policy/policy.yaml", "percent: 50", "rings: [canary, ga]");
  Replace("policy/child.yaml", "}", ", mcp: {servers: [{name: own, command: [own]}]}}");
  const Answer edited = a().Get("/api/v1/reach");
  EXPECT_EQ(edited.At("/toggles/github-mcp") + " " + edited.At("/rings/ga/mcpPeople"), "3 2");
  Revoke(a(), last.id);
  EXPECT_EQ(a().Get("/api/v1/reach").At("/people"), "2");
}

// A worker's thread starts with its first task, so a new thread shows where a read has run.
TEST_P(ConsoleFiguresTest, ReachDoesNotTakeTheWorkerOfTheLists) {
  flags["workers"] = "2";  // One of them is for long reads.
  Start();
  const auto long_workers_after = [this](const std::string& path) {
    EXPECT_EQ(a().Get(path).status, 200) << path;
    const std::string tasks = "/proc/" + std::to_string(a().server->process().pid()) + "/task";
    int count = 0;
    for (const auto& task : std::filesystem::directory_iterator(tasks)) {
      std::string name;
      std::ifstream(task.path() / "comm") >> name;
      count += name == "long-worker" ? 1 : 0;
    }
    return count;
  };
  const int before = long_workers_after("/api/v1/fleet");
  EXPECT_EQ(long_workers_after("/api/v1/summary"), before);
  EXPECT_EQ(long_workers_after("/api/v1/reach"), before + 1);
}

TEST(CommitTimesTest, PercentilesCoverTheLastHour) {
  using std::chrono::milliseconds, std::chrono::minutes;
  engine::CommitTimes times;
  times.Add(minutes(1), minutes(0));
  for (int i = 1; i <= 100; ++i) {
    times.Add(milliseconds(i * i), minutes(i <= 30 ? 1 : 59));
  }
  EXPECT_EQ(times.LastHour(minutes(59)).whole.count, 101U);
  const engine::CommitTimes::Hour hour = times.LastHour(minutes(60));
  EXPECT_EQ(hour.whole.count, 100U);
  EXPECT_EQ(hour.minutes.front().count, 30U);
  EXPECT_TRUE(hour.whole.p50 >= milliseconds(2500) && hour.whole.p50 <= milliseconds(2750));
  EXPECT_TRUE(hour.whole.p99 >= milliseconds(9801) && hour.whole.p99 <= milliseconds(10781));
}

}  // namespace
}  // namespace plane
