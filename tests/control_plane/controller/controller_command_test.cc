// The controller's flags, and `halo controller run`.

#include <filesystem>

#include "api/common/text_file.h"
#include "tests/control_plane/controller/site.h"

namespace plane {
namespace {

class ControllerCommandTest : public Site {
 protected:
  void SetUp() override {
    Site::SetUp();
    Write("policy/a.yaml", GuardedExperiment("exp-a"));
  }
};
ON_STORES(ControllerCommandTest, "Files");

TEST_P(ControllerCommandTest, KC1BadSettingsAreRefusedByName) {
  Write("ftp", "ftp://secret");
  Write("portal", R"({"policyRepoDir":"clone","policyBase":"trunk"})");
  const std::string url = "--clickhouse-url=" + clickhouse.url();
  // The first word is expected in the error.
  const std::vector<std::string> refusals[] = {
      {"--clickhouse-url"},
      {"--data-dir", url},
      {"--data-dir", url, "--memory"},
      {"--interval", url, "--interval=30s"},
      {"needs --notify-webhook-url-file", url, "--notify-webhook-secret-file=ftp"},
      {"--notify-webhook-url-file", url, "--notify-webhook-url-file=ftp"},
      {"--notify-slack-url-file", url, "--notify-slack-url-file=ftp://secret"},
      {"--policy-repo-subdir", url, "--policy-repo-dir=clone", "--policy-repo-subdir=.."},
      {"same subdirectory and base", url, "--policy-repo-dir=clone", "--portal-config=portal"}};
  for (const auto& words : refusals) {
    std::vector<std::string> argv = {support::Program("halo-server"), "serve", "--controller",
                                     "--listen=127.0.0.1:0"};
    argv.insert(argv.end(), words.begin() + 1, words.end());
    if (words[0] != "--data-dir") {
      argv.emplace_back("--data-dir=halo-data");
    }
    const auto run = Must(support::RunProcess({argv, {}, PathOf("")},
                                              engine::Deadline::After(std::chrono::seconds(30))));
    EXPECT_NE(run.exit.code, 0);
    EXPECT_THAT(run.err, HasSubstr(words[0]));
    EXPECT_THAT(run.out + run.err, Not(HasSubstr("/secret")));
  }
  EXPECT_FALSE(std::filesystem::exists(PathOf("halo-data")));
}

TEST_P(ControllerCommandTest, EachRunFinishesWhatTheLastOneLeft) {
  UseForge();
  flags["verdicts-file"] = PathOf("verdicts.json");
  MakeWorse("exp-a");
  webhook.AnswerWith({500, 200});
  const support::Finished failed = RunOnce({"--no-pr"});
  EXPECT_EQ(failed.exit.code, 1);
  EXPECT_THAT(failed.err, HasSubstr("error: experiment exp-a: the webhook answered 500"));
  EXPECT_EQ(Events().At("/0/killOutcome"), "recorded_only");
  EXPECT_EQ(forge->PullRequests(), 0);
  EXPECT_THAT(Must(api::ReadTextFile(PathOf("verdicts.json"))), HasSubstr(R"("rollback")"));
  EXPECT_EQ(RunOnce().exit.code, 0);
  EXPECT_EQ(Events().At("/1/killOutcome"), "enforced");
  EXPECT_EQ(Events().At("/1/prURL"), Forge::UrlOf(1));

  RunTick();
  EXPECT_EQ(a().Get("/api/v1/killswitch").Count("/killed"), 1);
  EXPECT_EQ(Events().Count(), 2);
  const auto beside = Must(support::RunProcess(ControllerCommand({"--once"}),
                                               engine::Deadline::After(std::chrono::seconds(30))));
  EXPECT_EQ(beside.exit.code, 1);
  EXPECT_THAT(beside.err, HasSubstr(store->data_dir()));
}

TEST_P(ControllerCommandTest, APullRequestWhoseUrlWasLostIsAnnouncedAfterItsMerge) {
  UseForge();
  forge->BeforeGh("[ $2 = list ] || exec > /dev/null");
  MakeBetter("exp-a");
  EXPECT_EQ(RunOnce().exit.code, 1);
  Replace("policy/a.yaml", "running", "concluded");
  EXPECT_EQ(RunOnce().exit.code, 0);
  EXPECT_EQ(Events().At("/0/prURL"), Forge::UrlOf(1));
}

TEST_P(ControllerCommandTest, ASignalEndsTheLoopWhileTheForgeHangs) {
  UseForge();
  forge->BeforeGh(": > hangs; sleep 600");
  MakeWorse("exp-a");
  const auto loop = Must(support::Process::Start(ControllerCommand({})));
  ASSERT_TRUE(Eventually([this] { return std::filesystem::exists(PathOf("forge/hangs")); }));
  loop->Signal(SIGTERM);
  EXPECT_EQ(Must(loop->Wait(engine::Deadline::After(std::chrono::seconds(30)))).code, 0);
  EXPECT_THAT(loop->Stdout(), HasSubstr("rollback"));
}

}  // namespace
}  // namespace plane
