// `halo init` among files that exist.

#include "tests/control_plane/init/fixture.h"

namespace plane::setting_up {
namespace {

class NewFilesTest : public AsUser {};
ON_STORES(NewFilesTest, "Files");

TEST_P(NewFilesTest, InitOverwritesNothing) {
  Write("acme/kill.pem", "mine");
  EXPECT_THAT(Sh("halo init acme"), testing::MatchesRegex("1 error: .*kill.pem exists already.*"));
  EXPECT_EQ(Sh("ls -A acme; cat acme/kill.pem"), "0 kill.pem\nmine");
  EXPECT_THAT(Sh("rm acme/kill.pem; ln -s ../elsewhere acme/session-key; halo init acme"),
              HasSubstr("session-key exists already"));
  EXPECT_THAT(Sh("halo init ."), HasSubstr("policy exists already"));
  Write("third/database-url", Must(support::SharedCluster().CreateDatabase("third")));
  EXPECT_THAT(Sh("halo init third --database-url-file third/database-url"), StartsWith("0 "));
  EXPECT_THAT(Sh("halo init third"), HasSubstr("halo.yaml exists already"));
}

}  // namespace
}  // namespace plane::setting_up
