// The commands that call a server, with an operator's token and with a session.

#include "tests/control_plane/commands/fixture.h"
#include "tests/support/certificate.h"

namespace plane {
namespace {

class WriterCommandTest : public CommandTest {
 protected:
  void SetUp() override {
    CommandTest::SetUp();
    Replace("policy/halos.yaml", "enabled: true",
            "enabled: true\n  requestable: [ring-opt-in, model]");
    Replace("policy/policy.yaml", "{groups: [platform]}", "\n  optIn: true");
    UseForge();
    portal["policyRepoDir"] = forge->Clone("writer");
    Start(forge->Environment());
  }
};
ON_STORES(WriterCommandTest, "Files");

TEST_P(WriterCommandTest, ADeveloperAsksAndOthersDecide) {
  const std::string as_operator = "export HALO_TOKEN=" + token + "; halo ";
  UseSession(kCarol);
  EXPECT_EQ(Halo("requests"), "0 no requests\n");
  EXPECT_THAT(Halo("catalog"), Prints({"model large", "ring-opt-in team"}));
  const std::string ring =
      Json("requests create ring-opt-in team --justification 'to\ntest\x1b'").At("/id");
  const std::string model = Json("requests create --kind model --item large --reason x").At("/id");
  EXPECT_THAT(Halo("requests list"), Prints({ring + " pending carol@example.com", " to test\n"}));
  EXPECT_EQ(Halo("requests approve " + ring),
            "1 error: the server answered 403: approve permission required\n");
  EXPECT_THAT(Shell(as_operator + "requests approve " + ring),
              Prints({"status approved", "decided by alice@example.com", Forge::UrlOf(1)}));
  UseSession("dan@example.com", {"approvers"});
  EXPECT_EQ(Json("requests --status pending --user carol@example.com").Count(), 1);
  EXPECT_EQ(Json("requests list --user dan@example.com").Count(), 0);
  EXPECT_EQ(Json("requests deny " + model + " --note 'too dear'").At("/status"), "denied");
  EXPECT_THAT(Halo("users show carol@example.com"), Prints({"too dear", Forge::UrlOf(1)}));
  EXPECT_THAT(Halo("effects"), Prints({"request.approve " + ring + " done 1", Forge::UrlOf(1)}));
}

TEST_P(WriterCommandTest, ProposalsBecomePullRequests) {
  EXPECT_THAT(Halo("toggle propose github-mcp --reason x --default on --expires 2998-01-01 "
                   "--rule half --percent 0 --add-groups 'eng, sre' --add-groups CN=A,DC=b"),
              HasSubstr(Forge::UrlOf(1)));
  EXPECT_THAT(forge->Changes(1),
              Prints({"+default: true", "2998-01-01", "percent: 0", "sre", "CN=A,DC=b"}));
  EXPECT_EQ(a().Post("/api/v1/toggles/github-mcp/propose",
                     R"({"reason":"x","rule":"half","percent":100,"addGroup":["eng"]})")
                .Said(),
            R"(400 invalid JSON: "addGroup" is an unknown member)");
  EXPECT_THAT(Halo("toggle propose github-mcp --reason x --rule 0 --remove-users nobody"),
              Prints({"1 error: the server answered 422", "nobody"}));
  UseSession(kCarol, {"operators"});
  EXPECT_EQ(Json("exp propose opus-canary --status paused").At("/prURL"), Forge::UrlOf(2));
  EXPECT_EQ(forge->Changes(2), "-status: running\n+status: paused\n");
}

TEST_P(CommandTest, ALongRevocationIsNotCalledInvalid) {
  Start();
  const auto revoke = [this](int letters) {
    std::string body = R"({"jti":"j","reason":")";
    for (int i = 0; i < letters; ++i) {
      body += "\\u0436";
    }
    return a().Post("/api/v1/revocations", body + "\"}").Said();
  };
  EXPECT_THAT(revoke(1000), StartsWith("20"));
  EXPECT_EQ(revoke(20'000), "400 the body is over 16384 bytes");
}

TEST_P(CommandTest, RevocationsShowWhoWhenUntilAndWhy) {
  Start();
  EXPECT_EQ(Halo("agents revocations"), "0 no active revocations\n");
  const Answer first = Json("agents revoke --jti -Zk3_x --reason leaked");
  UseSession(kCarol, {"admins"});
  EXPECT_THAT(Halo("agents revoke --subject agent:planner --reason lost"),
              Prints({"subject agent:planner carol@example.com"}));
  EXPECT_THAT(Halo("agents revocations"),
              Prints({"jti -Zk3_x alice@example.com " + first.At("/at").substr(0, 19) + "Z " +
                      first.At("/expires").substr(0, 19) + "Z leaked\nsubject agent:planner"}));
}

TEST_P(CommandTest, ADeveloperSeesTheirSetupAndEnrollsALaptop) {
  Replace("policy/halos.yaml", "[laptop]", "[laptop, devcontainer, coder]");
  portal["coderURL"] = "https://coder.example.com/new?ring={ring}";
  portal["devcontainerFeature"] = "registry.example.com/halos:1";
  Start();
  UseSession(kCarol);
  EXPECT_THAT(Halo("me"), Prints({"ring canary\n", "claude-code 2.1.0", "opus-canary running"}));
  EXPECT_EQ(Halo("launch coder"), "0 https://coder.example.com/new?ring=canary\n");
  EXPECT_TRUE(api::ParseJson(Halo("launch devcontainer 2> /dev/null").substr(2)).ok());
  EXPECT_THAT(Halo("launch laptop"), Prints({"/enroll.sh | sh -s -- ", "/enroll.ps1"}));
  const Device device = DeviceIn(a().Post("/api/v1/enroll", Json("launch laptop").At(""), {}));
  EXPECT_THAT(Halo("me devices"), Prints({"compliant no\n", device.id}));
}

TEST_P(CommandTest, AnIdReachesTheServerAsItWasTyped) {
  Start();
  const HttpHeaders odd = Session("zoë +/?#%41");
  // No login has made this session, and it ends all the same.
  EXPECT_EQ(Halo("users revoke-sessions 'zoë +/?#%41'"),
            "1 error: Halo knows no user zoë +/?#%41; check the spelling of the id\n");
  EXPECT_EQ(a().Get("/api/v1/me", odd).status, 401);
  EXPECT_THAT(Halo("users show 'zoë +/?#%41'"), Prints({"sessions ended by alice@example.com",
                                                        "no devices", "no active revocations"}));
}

TEST_P(CommandTest, OnlyTheSessionsOfAKnownUserAreSaidToHaveEnded) {
  Start();
  Enroll();
  EXPECT_THAT(Halo("users revoke-sessions alcie@example.com"), Prints({"1 error: ", "no user"}));
  EXPECT_EQ(Halo("users revoke-sessions Alice@example.com"),
            "0 all sessions of Alice@example.com have ended\n");
}

TEST_P(CommandTest, TheConsoleLinkLogsInAndLogoutEndsThatSession) {
  Start();
  EXPECT_THAT(Halo("logout"), StartsWith("1 error: set HALO_SESSION"));
  EXPECT_THAT(Halo("console"), StartsWith("0 " + a().server->url() + "/auth/link?code="));
  const std::string path = Json("console").At("/url").substr(a().server->url().size());
  const std::string cookie = a().Get(path, {}).Header("set-cookie");
  session = cookie.substr(0, cookie.find(';')).substr(cookie.find('=') + 1);
  EXPECT_EQ(Halo("logout"), "0 you are logged out everywhere\n");
  EXPECT_EQ(Json("logout").At("/wasAccepted"), "false");
  token.clear();
  EXPECT_EQ(Halo("me"), "1 error: the server answered 401: login required\n");
}

TEST_P(CommandTest, TlsNeedsACertificateThatIsTrusted) {
  const support::Certificate own = Must(support::MakeCertificate());
  Write("other.pem", Must(support::MakeCertificate()).certificate);
  flags["server-https-enabled"] = "true";
  flags["server-https-cert-file"] = Write("own.pem", own.certificate);
  flags["server-https-key-file"] = Write("own.key", own.key);
  Start();
  const std::string kill = "toggle kill github-mcp --reason x";
  EXPECT_THAT(Halo(kill), Prints({"1 error: ", "certificate"}));
  EXPECT_THAT(Halo(kill + " --ca-file ../other.pem"), Prints({"1 error: ", "certificate"}));
  EXPECT_EQ(Halo(kill + " --ca-file ../own.pem"), "0 toggle github-mcp is now killed\n");
  UseSession(kCarol, {"operators"});
  EXPECT_EQ(Halo(kill + " --unkill --ca-file ../own.pem"),
            "0 toggle github-mcp is no longer killed\n");
}

}  // namespace
}  // namespace plane
