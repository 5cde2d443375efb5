// `halo tokens`.

#include "tests/control_plane/service_tokens/fixture.h"

namespace plane::service_token_cases {
namespace {

using testing::ContainsRegex;

TEST_P(ServiceTokenTest, TheCommandsCreateListAndRevoke) {
  Start();
  EXPECT_THAT(Shell("halo tokens"), StartsWith("0 no service tokens"));
  const std::string made =
      Shell("halo tokens create dns --role admin --ttl 30d --owner 'the team'");
  ASSERT_THAT(made,
              ContainsRegex("^0 halo_sat_[0-9a-f]{80}\nservice token dns .* not shown again"));
  const std::string token = made.substr(2, 89);
  EXPECT_THAT(Shell("halo tokens create ci --role viewer 2> /dev/null"),
              testing::MatchesRegex("0 halo_sat_[0-9a-f]{80}\n"));
  const std::string as_token = "HALO_TOKEN=" + token + "; halo tokens ";
  EXPECT_THAT(Shell(as_token + "list"),
              ContainsRegex("dns +" + IdOf(token) + " +admin +active +the team +20"));
  EXPECT_THAT(Shell(as_token + "create next --role viewer"),
              AllOf(StartsWith("1 error: "), HasSubstr("log in as a person")));
  EXPECT_THAT(Shell("halo tokens list -o json"), StartsWith(R"(0 {"tokens":[{)"));
  for (const std::string wrong : {"create x", "create x --role root", "revoke dns",
                                  "create x --role viewer --ttl ''", "revoke '' --reason r"}) {
    EXPECT_THAT(Shell("halo tokens " + wrong), StartsWith("2 error: ")) << wrong;
  }
  const std::string gone = "0 service token dns (" + IdOf(token) + ") is revoked\n";
  for (const std::string& name : std::vector<std::string>{
           "dns", "dn", IdOf(token).substr(0, 9), token, "service-account:dns:" + IdOf(token)}) {
    EXPECT_EQ(Shell("halo tokens revoke " + name + " --reason leaked"), gone);
  }
  EXPECT_EQ(SaidTo(token), kRevoked);
  EXPECT_THAT(Shell("halo tokens"), ContainsRegex("admin +revoked .*viewer +active"));
  EXPECT_THAT(Shell("halo tokens revoke halo_sat_" + std::string(80, 'f') + " --reason r"),
              StartsWith("1 error: no service token is called ffffffffffffffff; "));
}

TEST_P(ServiceTokenTest, AnAmbiguousNameRevokesNothing) {
  Start();
  const std::string first = Make("viewer");
  const std::string second = Make("viewer");
  const std::string longer = Order("bot-2", "viewer").At("/token");
  EXPECT_THAT(Shell("halo tokens revoke bot --reason r"),
              AllOf(StartsWith("1 error: bot matches 2 "), HasSubstr(IdOf(second))));
  EXPECT_THAT(Shell("halo tokens revoke bo --reason r"), StartsWith("1 error: bo matches 3 "));
  EXPECT_EQ(SaidTo(first), "200");
  Revoke(first);
  for (int round = 0; round < 2; ++round) {
    EXPECT_THAT(Shell("halo tokens revoke bot --reason r"), HasSubstr(IdOf(second)));
  }
  EXPECT_EQ(SaidTo(second), kRevoked);
  EXPECT_EQ(SaidTo(longer), "200");
}

}  // namespace
}  // namespace plane::service_token_cases
