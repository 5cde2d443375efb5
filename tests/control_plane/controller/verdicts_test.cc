// Tests the verdicts file, and the commands and routes that show it.

#include <filesystem>

#include <fcntl.h>
#include <sys/file.h>

#include "api/common/text_file.h"
#include "api/policy/evidence/verdicts_file.h"
#include "engine/base/bytes.h"
#include "engine/base/disk.h"
#include "engine/base/thread.h"
#include "tests/control_plane/controller/clickhouse.h"
#include "tests/control_plane/policy/helpers.h"
#include "tests/support/logs.h"

namespace plane {
namespace {

using api::evidence::ReadVerdicts;
using api::evidence::UpsertVerdicts;

class VerdictsFileTest : public Plane {
 protected:
  std::string file() const { return PathOf("verdicts.json"); }

  // Runs `halo exp`, and returns the exit code, a blank and the output.
  std::string Exp(std::vector<std::string> argv) const {
    argv.insert(argv.begin(), {support::Program("halo"), "exp"});
    const support::Finished run =
        RunToEnd({argv, {"HALO_TOKEN=" + engine::ToHex(kAlice)}, PathOf("policy")});
    return std::to_string(run.exit.code) + " " + run.out + run.err;
  }
};
ON_STORES(VerdictsFileTest, "Files");

TEST_P(VerdictsFileTest, AnUpsertKeepsOtherRowsTheModeAndALink) {
  namespace fs = std::filesystem;
  fs::create_symlink(Write("real.json",
                           "\xEF\xBB\xBF"
                           R"([{"experiment":"b"},7,{"experiment":"b"},
    {"experiment":"x","verdict":"promote","guardrails":null,"note":"kept"}])"),
                     file());
  fs::permissions(file(), fs::perms::owner_all);
  Must(UpsertVerdicts(file(), {{"a"}, {"b", "expired"}}));
  const Answer rows{{}, api::ParseJson(Must(api::ReadTextFile(PathOf("real.json")))).value.value()};
  EXPECT_EQ(rows.Count(), 4);
  EXPECT_EQ(rows.At("/0/verdict") + rows.At("/1") + rows.At("/2/note"), "expired7kept");
  EXPECT_TRUE(fs::status(file()).permissions() == fs::perms::owner_all);
  EXPECT_EQ(Must(ReadVerdicts(file())).at("x").Encode(),
            R"({"experiment":"x","verdict":"promote","reason":"","control":"","treatment":"",)"
            R"("nControl":0,"nTreatment":0,"pValue":1,"effect":0,"guardrails":[],)"
            R"("evaluatedAt":"1970-01-01T00:00:00Z"})");
  EXPECT_THAT(support::LogLines().at(0), HasSubstr(R"("row":2)"));
}

TEST_P(VerdictsFileTest, AFileOfAnotherKindIsLeftAlone) {
  for (const char* text : {"{}", "[{"}) {
    EXPECT_FALSE(UpsertVerdicts(Write("verdicts.json", text), {{"a"}}).ok());
    EXPECT_EQ(Must(api::ReadTextFile(file())), text);
  }
  std::filesystem::resize_file(file(), (16 << 20) + 1);
  EXPECT_THAT(ReadVerdicts(file()).status().ToString(), HasSubstr("16 MiB"));
  Must(UpsertVerdicts(Write("verdicts.json", "\n"), {{"a"}}));
}

TEST_P(VerdictsFileTest, WritersTakeTurns) {
  std::vector<engine::Thread> writers;
  for (const char* name : {"a", "b", "c", "d"}) {
    writers.emplace_back("writer", [this, name] {
      EXPECT_TRUE(UpsertVerdicts(file(), {{name}}, engine::Deadline::Infinite()).ok());
    });
  }
  writers.clear();
  const engine::Fd lock(open((file() + ".lock").c_str(), O_RDONLY | O_CLOEXEC));
  ASSERT_EQ(flock(lock.get(), LOCK_EX), 0);
  EXPECT_FALSE(UpsertVerdicts(file(), {{"e"}}, engine::Deadline::After({})).ok());
  EXPECT_EQ(std::ssize(Must(ReadVerdicts(file()))), 4);
}

TEST_P(VerdictsFileTest, AnalyzeWritesAVerdictThatCommandsAndRoutesShow) {
  Replace("policy/policy.yaml", "metrics: {",
          "metrics: {guardrails: [{metric: halo.api.error_rate, maxRegression: 0.05}], ");
  FakeClickHouse clickhouse;
  clickhouse.Set("opus-canary", "error_rate", "cli", BetterSamples());
  clickhouse.Set("opus-canary", "halo.api.error_rate", "gateway", WorseSamples());
  flags["verdicts-file"] = file();
  Start();
  const std::string from_file = "--verdicts-file=" + file();
  const std::string url = "--clickhouse-url=" + clickhouse.url();
  EXPECT_THAT(Exp({"analyze", "opus-canary", url, "--clickhouse-user=reader",
                   "--clickhouse-password-file", Write("password", "hunter2\r\n")}),
              HasSubstr("-20 (95% interval: -22."));
  EXPECT_TRUE(clickhouse.requests().at(0)->Header("X-ClickHouse-Key") == "hunter2");
  EXPECT_EQ(a().Get("/api/v1/experiments").At("/0/verdict"), "<absent>");

  const std::string printed = Exp({"analyze", "opus-canary", url, from_file, "--output=json"});
  const Answer shown = a().Get("/api/v1/experiments/opus-canary");
  EXPECT_EQ(printed, "0 " + api::CanonicalJson(shown.json.at("verdict")) + "\n");
  EXPECT_EQ(shown.At("/status"), "running");
  clickhouse.SetDown(true);
  EXPECT_THAT(Exp({"analyze", "opus-canary", url, from_file}),
              HasSubstr("1 error: the ClickHouse"));
  EXPECT_THAT(Exp({"analyze", "opus-canary"}), HasSubstr("2 error: --clickhouse-url"));
  for (const std::string& from : {from_file, "--server=" + a().server->url()}) {
    EXPECT_THAT(Exp({"list", from}), HasSubstr("running  rollback"));
    EXPECT_THAT(Exp({"show", "opus-canary", from}), HasSubstr("gateway  fail    20%"));
  }

  Write("verdicts.json", "[{");
  const Answer listed = a().Get("/api/v1/experiments");
  EXPECT_EQ(listed.At("/0/name") + listed.At("/0/verdict"), "opus-canary<absent>");
}

TEST_P(VerdictsFileTest, AnUpsertCreatesTheTargetOfALink) {
  std::filesystem::create_symlink("real.json", file());
  Must(UpsertVerdicts(file(), {{"a"}}));
  EXPECT_TRUE(std::filesystem::is_symlink(file()));
  EXPECT_TRUE(Must(ReadVerdicts(PathOf("real.json"))).contains("a"));
}

}  // namespace
}  // namespace plane
