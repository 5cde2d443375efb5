// The parts of an import, without its command.

#include "api/common/json_fields.h"
#include "api/control/controller/actions.h"
#include "api/import/halos.h"
#include "api/import/lines.h"
#include "engine/postgres/admin/loader.h"
#include "schemas/streams.h"
#include "tests/control_plane/import/fixture.h"

namespace plane {
namespace {

TEST(ControllerActionTest, ItsBodyIsALineOfHalos) {
  const std::string line = R"({"experiment":"a","verdict":"promote","action":"notify:slack",)"
                           R"("detail":"x","at":"2026-10-22T09:00:00Z"})";
  const auto action = api::controller::Action::From(api::JsonFields(line));
  EXPECT_EQ(action.Encode(), line);
  EXPECT_EQ(DocumentKey(action.id()), api::controller::ActionPrefix("a") + "promote/notify:slack");
}

TEST(JsonFieldsTest, AnInnerFaultReachesTheOuterObject) {
  const api::JsonFields fields(R"({"at":"0001-01-01T00:00:00Z","name":null,"in":{"n":"1"}})");
  EXPECT_FALSE(fields.Time("at").has_value());
  EXPECT_EQ(fields.Text("name"), "");
  EXPECT_EQ(fields.fault(), "");
  fields.Object("in").Integer("n");
  EXPECT_EQ(fields.fault(), R"("n" must be of type int64)");
}

TEST_P(ImportToFilesTest, LinesComeInAnyUsualEncodingAndHaveALimit) {
  const auto read = [this](const std::string& bytes) {
    std::string lines;
    const auto status = api::importing::ForEachLine(Write("lines", bytes), [&](auto line) {
      lines.append(line).append("|");
      return absl::OkStatus();
    });
    return status.ok() ? lines : status.ToString();
  };
  EXPECT_EQ(read("x\r\n\n y\rz"), "x|y|z|");
  EXPECT_EQ(read(std::string("\xFF\xFEx\0\n\0y\0", 8)), "x|y|");
  EXPECT_THAT(read(std::string("\xFF\xFEx\0\n\0y", 7)),
              HasSubstr("line 2: the file has the byte-"));
  EXPECT_THAT(read("x\n" + std::string(17 << 20, 'y')), HasSubstr("line 2: the line is over"));
}

class ImportThroughPoolerTest : public Importing {};
ON_STORES(ImportThroughPoolerTest, "Pooler");

TEST_P(ImportThroughPoolerTest, RunningServersSeeTheImportAfterItsCommit) {
  WriteExample();
  Start();
  engine::postgres::Options options;
  options.url = store->url();
  const auto target = Must(BeginLoad(schemas::Streams(), options));
  const auto source = Must(api::importing::OpenHalosDirectory(PathOf("source")));
  const auto watched = [&](engine::LoadSink& sink, engine::Timestamp now, auto& report) {
    Must(source(sink, now, report));
    EXPECT_THAT(a().Get("/api/v1/killswitch").body, HasSubstr(R"("version":0)"));
    return absl::OkStatus();
  };
  Must(api::importing::Import(watched, target.get()));
  EXPECT_THAT(a().Get("/api/v1/killswitch").body, HasSubstr("exp-a"));
}

}  // namespace
}  // namespace plane
