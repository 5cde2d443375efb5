#include "schemas/mask.h"

#include <gmock/gmock.h>

#include "api/cli/store/commands.h"
#include "projections/resources/state.h"
#include "projections/statuses/state.h"
#include "tests/api/cli/store/kills.h"
#include "tests/support/row_builder.h"

namespace api::cli {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

class MaskTest : public KillsTest {
 protected:
  void SetUp() override {
    KillsTest::SetUp();
    engine::file::Options options;
    options.dir = flags_.data_dir;
    ASSERT_OK_AND_ASSIGN(const auto store, engine::file::Open(schemas::Streams(), options));
    projections::ResourceState resource;
    resource.id = "id";
    resource.kind = "Channel";
    resource.generation = 1;
    resource.spec = R"({"db":[{"Password":"hidden-1"}],"region":"north"})";
    resource.labels = {{"ssh-key", "hidden-4"}, {"token", "hidden-2"}};
    support::AppendOne(store->journal(), schemas::kResourcesStream, "id",
                       projections::EncodeResource(resource));
    projections::ReportState report;
    report.resource_id = "id";
    report.adapter = "dns";
    report.observed_generation = 1;
    report.data = R"({"pullSecret":{"auth":"hidden-3"}})";
    support::AppendOne(store->journal(), schemas::kStatusesStream, "id/dns",
                       projections::EncodeReport(report));
  }

  // Returns the output of `journal cat`, and of `replay --print` in both formats.
  std::vector<std::string> Outputs(const MaskFlags& mask) {
    std::ostringstream cat;
    std::ostringstream text;
    std::ostringstream json;
    const ReplayFlags replay{
        .store = flags_, .until = "", .stream = "", .print = true, .compare = "", .mask = mask};
    EXPECT_OK(JournalCat({.store = flags_, .mask = mask}, cat));
    EXPECT_OK(Replay(replay, Format::kText, text));
    EXPECT_OK(Replay(replay, Format::kJson, json));
    return {cat.str(), text.str(), json.str()};
  }
};

TEST_F(MaskTest, CatAndReplayMaskSensitiveMembers) {
  EXPECT_THAT(Outputs({}), testing::Each(AllOf(Not(HasSubstr("hidden")), HasSubstr("north"))));
  EXPECT_THAT(
      Outputs({.show_secrets = true}),
      testing::Each(AllOf(HasSubstr("hidden-1"), HasSubstr("hidden-2"), HasSubstr("hidden-3"))));
  EXPECT_THAT(Outputs({.fields = "pin, Region,"}),
              testing::Each(AllOf(HasSubstr("hidden"), Not(HasSubstr("north")))));
}

TEST(MaskJsonTest, ReplacesWholeValuesAndNothingElse) {
  EXPECT_EQ(schemas::MaskJson(R"({"a":"pin\"","pin":[{"b":"}\\"},2],"c":{"PIN":7}})", {"pin"}),
            R"({"a":"pin\"","c":{"PIN":"***"},"pin":"***"})");
  EXPECT_EQ(schemas::MaskJson(R"([{"name":"PIN","value":7},"pg://u:x@h"])", {"pin"}),
            R"([{"name":"PIN","value":"***"},"pg://u:***@h"])");
  EXPECT_EQ(schemas::MaskJson(R"({"pin":7)", {"pin"}), R"("***")");
}

TEST(MaskJsonTest, MasksKeysInEverySpelling) {
  for (const std::string name : {"apiKey", "api-key", "private_key", "sshKey", "adminKubeconfig",
                                 "passwd", "credentials", "DB_PASS"}) {
    const std::string json = R"({"0":1,")" + name + R"(":2})";
    EXPECT_EQ(schemas::MaskJson(json, {"pin"}), R"({"0":1,")" + name + R"(":"***"})");
    EXPECT_EQ(schemas::MaskJson(json, {}), json);
  }
}

}  // namespace
}  // namespace api::cli
