#include "engine/postgres/client/url_source.h"

#include <gmock/gmock.h>

#include "engine/postgres/pool/session.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/logs.h"

namespace engine::postgres::inline libhalo {
namespace {

TEST(UrlSourceTest, KeepsTheLastGoodUrlAndWarnsOnce) {
  absl::StatusOr<std::string> url = "host=localhost password=rotated";
  UrlSource source({{{"password", "first"}}}, [&] { return url; }, Options());
  EXPECT_EQ(source.Read()[0].at("password"), "rotated");
  const absl::StatusOr<std::string> unusable[] = {
      absl::NotFoundError("cannot read"), "", "",
      "host=db.example sslmode=disable password=exposed"};
  for (const auto& text : unusable) {
    url = text;
    EXPECT_EQ(source.Read()[0].at("password"), "rotated");
  }
  EXPECT_THAT(support::LogLines(), testing::Contains(testing::HasSubstr("not usable")).Times(3));
  EXPECT_THAT(support::LogLines(),
              testing::Contains(testing::ContainsRegex("rotated|exposed")).Times(0));
}

TEST(UrlSourceTest, ARefusedLoginIsRepeatedWithTheNewUrl) {
  Options options;
  options.stats = std::make_shared<Stats>();
  const Connector connector({}, Pooler::kAuto, options, [&] {
    return support::SharedCluster().Url("postgres",
                                        options.stats->errors() == 0 ? "retired" : "postgres");
  });
  EXPECT_OK(connector.ConnectBare(Soon()));
  EXPECT_EQ(options.stats->errors(DbError::kConnect), 1U);
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
