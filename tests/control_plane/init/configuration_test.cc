// Configuration files that people write themselves.

#include "tests/control_plane/init/fixture.h"

namespace plane::setting_up {
namespace {

class OwnConfigurationTest : public AsUser {
 protected:
  std::unique_ptr<support::Process> ServeWith(const std::string& yaml,
                                              const std::string& more = "") {
    return Serve("--memory --config " + Write("own.yaml", yaml) + " --listen " + address.text() +
                 " " + more);
  }
  std::string RefusalOf(const std::string& yaml) {
    return Sh("timeout 20 halo-server serve --memory --config " + Write("own.yaml", yaml) +
              " --listen " + address.text());
  }
  std::string WithTokens() const {
    return "--admin-token-file " + Write("tokens", "alice:" + As(kAlice)[0].second.substr(7));
  }

  const std::string extra = "extra_entities: [{kind: Database, plural: databases}]\n";
};
ON_STORES(OwnConfigurationTest, "Files");

TEST_P(OwnConfigurationTest, AFileWithOnlyKindsStartsAndOpensNothing) {
  auto server = ServeWith("entities: [{kind: Database, plural: databases}]");
  EXPECT_EQ(Create("Database", "databases", {}), 401);
  EXPECT_THAT(Must(server->WaitForErrorLine("give --admin-token-file", Patience())),
              HasSubstr(R"("level":"warn)"));
  server.reset();
  server = ServeWith(extra + "entities: [{kind: Zone, plural: zones}]", WithTokens());
  EXPECT_EQ(Create("Database", "databases", {}), 401);
  EXPECT_EQ(Create("Database", "databases"), 201);
  EXPECT_EQ(Create("Zone", "zones"), 201);
  EXPECT_EQ(Create("Cluster", "clusters"), 404);
}

TEST_P(OwnConfigurationTest, AnyOtherFileThatLetsNobodyInIsRefused) {
  EXPECT_THAT(RefusalOf(extra + "logging: {level: info}"), HasSubstr("no issuer is configured"));
  EXPECT_THAT(RefusalOf("extra_entities:\n"), HasSubstr("no issuer is configured"));
}

TEST_P(OwnConfigurationTest, ADocumentOfSchemasNeedsOnlyTheAddedKinds) {
  const std::string kinds =
      "extra_entities: [{kind: Database, plural: databases, spec_schema_name: DatabaseSpec, "
      "require_spec_schema: true}]\n";
  EXPECT_THAT(RefusalOf(kinds), HasSubstr("kind Database requires the schema DatabaseSpec"));
  const std::string document = Write("schemas.yaml",
                                     "openapi: 3.0.3\ninfo: {title: T, version: '1'}\npaths: {}\n"
                                     "components: {schemas: {DatabaseSpec: {required: [size]}}}");
  const auto server =
      ServeWith(kinds + "server: {openapi_schema_path: " + document + "}", WithTokens());
  EXPECT_EQ(Create("Database", "databases"), 400);
  EXPECT_EQ(Create("Cluster", "clusters"), 201);
}

TEST_P(OwnConfigurationTest, FlagsHaveKeysButNoneSwitchesTheLoginOff) {
  EXPECT_THAT(RefusalOf("halo: {max_body: much}"), HasSubstr("halo.max_body in "));
  EXPECT_THAT(RefusalOf("halo: {dev_insecure_user: me}"), HasSubstr("unknown key"));
  EXPECT_THAT(RefusalOf("extra_entities: {}"), HasSubstr("line 1: "));
}

}  // namespace
}  // namespace plane::setting_up
