// The commands of `halo` that work on a policy directory or a running server.

#include "api/http/transport.h"
#include "engine/base/bytes.h"
#include "engine/base/sha256.h"
#include "tests/control_plane/policy/helpers.h"

namespace plane {
namespace {

class HaloCommandTest : public Plane {
 protected:
  // Returns the exit code, a blank, standard output and standard error.
  std::string Halo(std::vector<std::string> args) {
    args.insert(args.begin(), support::Program("halo"));
    const support::Finished run =
        RunToEnd({.argv = args,
                  .env = {"HALO_SERVER=" + (a().server ? a().server->url() : ""),
                          "HALO_TOKEN=" + token, "HALO_SESSION=" + session},
                  .working_directory = PathOf("policy")});
    return std::to_string(run.exit.code) + " " + run.out + run.err;
  }
  Answer Json(std::vector<std::string> args) {
    args.emplace_back("--output=json");
    const std::string said = Halo(args);
    return {{}, api::ParseJson(said.substr(2, said.find('\n') - 2)).value.value_or(said.c_str())};
  }

  std::string token = engine::ToHex(kAlice);
  std::string session;
};
ON_STORES(HaloCommandTest, "Files");

using testing::StartsWith;

TEST_P(HaloCommandTest, AServerThatServesAFaultyPolicySaysSo) {
  Write("policy/faulty.yaml",
        "{apiVersion: halos.dev/v1, kind: Toggle, name: faulty, rules: [{users: []}]}");
  Start();
  EXPECT_THAT(Halo({"doctor"}), HasSubstr("serves a policy with errors"));
  EXPECT_THAT(a().server->process().Stderr(),
              testing::ContainsRegex("has an error.*users is empty"));
}

TEST_P(HaloCommandTest, EverySectionThatIsNotEnforcedIsNamed) {
  Replace("policy/halos.yaml", "identity:",
          "vendorAdmin: {a: b}\ncloudAgents: {a: b}\nmcp: {a: b}\n"
          "supplyChain: {scan: enforce}\nagents: {deniedTools: [Bash]}\nidentity:\n"
          "  groupsOverage: deny\n  requireAmr: [mfa]");
  Replace("policy/policy.yaml", "upstreams:", "dlp: {mode: block}\nupstreams:");
  const std::string local = Halo({"doctor", "--policy-dir=."});
  Start();
  const std::string check = Halo({"policy", "check"});
  EXPECT_THAT(check, StartsWith("0 halos.yaml:3: warning: vendorAdmin: "));
  const std::string reports[] = {check, local, Halo({"doctor"})};
  const Answer policy = a().Get("/api/v1/policy");
  EXPECT_EQ(policy.Count("/unenforced"), 6);
  for (const std::string section :
       {"vendorAdmin", "cloudAgents", "supplyChain", "mcp", "agents.deniedTools", "gateway.dlp"}) {
    for (const std::string& report : reports) {
      EXPECT_THAT(report, HasSubstr("Halo carries " + section + " "));
    }
    EXPECT_THAT(policy.At("/unenforced"), HasSubstr(section));
  }
  EXPECT_THAT(a().server->process().Stderr(),
              testing::ContainsRegex("is not enforced.*vendorAdmin"));
}

TEST_P(HaloCommandTest, OneRunListsAllThatOnlyHalosEnforces) {
  Replace("policy/halos.yaml", "identity:", R"(cloudAgents: {a: b}
mcp: {a: b}
identity:
  groupsOverage: graph
  roleBindings: [{role: admin, groups: [a], scope: {rings: [ga]}}])");
  Replace("policy/policy.yaml",
          "upstreams:", "budgets: [{name: b, scope: org, window: day, limitUSD: 1}]\nupstreams:");
  Write("policy/r.yaml", Document("Rollout", "r", R"(steps:
  - {name: a, strategy: progressive, ring: ga, gates: {minCacheReadRatio: 0.5}})"));
  const auto lists_all = testing::AllOf(
      HasSubstr("error: identity.groupsOverage: Halo does not ask Microsoft Graph"),
      HasSubstr("error: identity.roleBindings[0]: Halo cannot limit a role to a scope"),
      HasSubstr("error: gateway.budgets[0].action: write `action: warn`"),
      HasSubstr("warning: rollouts[r].steps[0].gates.minCacheReadRatio: Halo cannot judge"),
      HasSubstr("does not list, limit or cancel their tasks"), HasSubstr("issues no tokens"));
  EXPECT_THAT(Halo({"policy", "check"}),
              testing::AllOf(StartsWith("1 "), lists_all, HasSubstr("would still serve")));
  EXPECT_THAT(Halo({"doctor", "--policy-dir=."}), lists_all);
  Write("policy/units/pay/unit.yaml", Document("Unit", "pay"));
  EXPECT_THAT(Halo({"doctor", "--policy-dir=."}),
              testing::AllOf(StartsWith("1 "), lists_all, HasSubstr("units[pay].owners")));
}

TEST_P(HaloCommandTest, CheckNamesFileAndLineAndFailsOnlyForErrors) {
  EXPECT_THAT(Halo({"policy", "check", PathOf("policy")}), StartsWith("0 the policy is valid"));
  Write("policy/z.yaml", Document("Ring", "z", "colour: red"));
  EXPECT_THAT(Halo({"policy", "check"}), StartsWith("1 z.yaml:5: error: "));
  EXPECT_EQ(Json({"policy", "check"}).At("/issues/0/line"), "5");
  Write("policy/z.yaml", Document("Ring", "z", "order: 9\nprofile: lost"));
  EXPECT_THAT(Halo({"policy", "check"}), StartsWith("1 z.yaml:6: error: "));
  EXPECT_EQ(Json({"policy", "check"}).At("/accepted"), "true");
  Write("policy/z.yaml", "");
  Replace("policy/policy.yaml", "2999", "2020");
  EXPECT_THAT(Halo({"policy", "check"}), testing::ContainsRegex("^0 policy.yaml:[0-9]+: warning"));
  EXPECT_THAT(Halo({"policy", "check", "missing"}), StartsWith("1 error: "));
}

TEST_P(HaloCommandTest, CompileAndWhoamiAgreeWithTheServer) {
  Start();
  EXPECT_EQ(Json({"whoami", "--user", kCarol, "--groups", "a, platform"}).At(""),
            a().Get("/api/v1/whoami?user=carol@example.com&groups=a,platform").At(""));
  EXPECT_THAT(Halo({"whoami", "--user", kCarol}), HasSubstr("opus-canary  control (running)\n"));
  EXPECT_THAT(Halo({"whoami"}), HasSubstr("grant  admin\n"));
  EXPECT_THAT(Halo({"whoami", "--groups", "platform"}), StartsWith("2 error: --user"));
  EXPECT_EQ(Json({"policy", "compile", "."}).At("/digest"),
            a().Get("/readyz").At("/policy/digest"));
  Write("policy/units/pay/unit.yaml", Document("Unit", "pay"));
  EXPECT_THAT(Halo({"policy", "compile"}), StartsWith("1 error: a server would refuse"));
}

TEST_P(HaloCommandTest, WithoutAPolicyAKillNeedsItsKind) {
  flags.erase("policy-dir");
  portal.clear();
  Start();
  EXPECT_THAT(Halo({"kill", "search", "--reason=x"}),
              testing::AllOf(StartsWith("2 "), HasSubstr("add --kind")));
  EXPECT_EQ(Halo({"kills"}), "0 nothing is killed\n");
  EXPECT_EQ(Halo({"kill", "search", "--kind=toggle", "--reason=x"}),
            "0 toggle search is now killed\n");
  EXPECT_EQ(Halo({"unkill", "search"}), "0 toggle search is no longer killed\n");
}

TEST_P(HaloCommandTest, KillFindsTheKindAndNeverGuesses) {
  Write("policy/z.yaml", Document("Rollout", "next", "experiment: opus-canary") +
                             Document("Rollout", "bare") + Document("Toggle", "opus-canary"));
  Start();
  EXPECT_THAT(Halo({"kill", "opus-canary", "--reason=x"}), HasSubstr("choose one with --kind"));
  EXPECT_THAT(Halo({"kill", "bare", "--reason=x"}), HasSubstr("no experiment"));
  EXPECT_THAT(Halo({"kill", "next"}), StartsWith("2 error: --reason"));
  EXPECT_THAT(Halo({"kill", "../x", "--reason=x"}), StartsWith("2 error: "));
  EXPECT_EQ(Halo({"kill", "none", "--reason=x"}),
            "1 error: the server answered 404: experiment not found\n");
  EXPECT_EQ(Halo({"kill", "gihtub-mcp", "--reason=x"}),
            "1 error: the server answered 404: experiment not found; did you mean `github-mcp`?\n");
  EXPECT_EQ(Halo({"unkill", "opus-canray"}),
            "0 experiment opus-canray was not killed\n"
            "warning: the policy has no opus-canray; did you mean `opus-canary`?\n");
  EXPECT_EQ(Halo({"kills"}), "0 nothing is killed\n");

  EXPECT_EQ(Halo({"kill", "next", "--reason=x"}), "0 experiment opus-canary is now killed\n");
  EXPECT_EQ(Json({"kill", "next", "--kind=rollout", "--reason=x"}).At("/changed"), "false");
  EXPECT_EQ(Halo({"kill", "github-mcp", "--reason", "a \"b\"\x1B[2J\u009Bé"}),
            "0 toggle github-mcp is now killed\n");
  EXPECT_THAT(Halo({"kills"}), HasSubstr("  a \"b\"[2Jé\n"));
  EXPECT_EQ(Json({"kills"}).At("/killed/1/by"), kAlice);

  Replace("policy/policy.yaml", "name: github-mcp", "name: renamed");
  EXPECT_EQ(Halo({"unkill", "github-mcp"}), "0 toggle github-mcp is no longer killed\n");
  EXPECT_EQ(Json({"kill", "opus-canary", "--unkill", "--kind=experiment"}).At("/changed"), "true");
  EXPECT_EQ(a().Get("/api/v1/killswitch").Count("/killed"), 0);
}

TEST_P(HaloCommandTest, DevicesAreListedShownRevokedAndReplayed) {
  Start();
  const Device device = Enroll();
  a().Post("/api/v1/fleet/report", R"({"hostname":"lap-1"})", Bearer(device.token));
  EXPECT_THAT(Halo({"devices"}), HasSubstr(device.id + "  alice@example.com  active"));
  EXPECT_THAT(Halo({"devices", "show", device.id}), HasSubstr("hostname    lap-1\n"));
  EXPECT_EQ(Halo({"devices", "revoke", device.id}), "0 device " + device.id + " is revoked\n");
  EXPECT_EQ(Json({"devices", "list"}).At("/0/revoked"), "true");
  EXPECT_THAT(Halo({"devices", "show", "none"}), HasSubstr("404: device not found"));
  EXPECT_THAT(Halo({"devices", "revoke", "a/b"}), StartsWith("2 error: "));

  const std::string directory = "--data-dir=" + store->data_dir();
  const std::string state = Json({"replay", directory, "--print", "--show-secrets"}).At("");
  EXPECT_THAT(state, HasSubstr("revoked/" + device.id));
  EXPECT_THAT(state, HasSubstr("\"***\""));
  EXPECT_THAT(state, Not(HasSubstr(engine::ToHex(engine::Sha256Of(device.token)))));
  EXPECT_EQ(Json({"replay", directory, "--print", "--stream=devices", "--until=1"})
                .At("/projections/0/state"),
            "{}");
}

TEST_P(HaloCommandTest, TheClientProtectsItsCredential) {
  api::Router router;
  router.Handle(
      api::Method::kGet, "/{status}/api/v1/killswitch",
      [](const api::RequestPtr& request, api::Responder responder) {
        const std::string cookie(request->Header("Cookie").value_or(""));
        responder.Answer(api::JsonResponse(std::stoi(std::string(request->PathParameter("status"))),
                                           R"({"outcome":"done","error":"\u001b)" + cookie + "\"}")
                             .With("Location", "/500/api/v1/killswitch"));
      });
  api::Transport mock({});
  const std::string address = Must(mock.Listen("127.0.0.1:0", router));
  mock.Start();
  const auto kills = [&](const char* scheme, const char* path) {
    return Halo({"kills", "--server", scheme + address + path});
  };
  EXPECT_THAT(Halo({"kills"}), StartsWith("2 error: name the server"));
  EXPECT_THAT(kills("http://user@", "/500"), HasSubstr("must be an https URL"));
  EXPECT_THAT(kills("http://", "/302"), HasSubstr("does not follow redirects"));
  EXPECT_THAT(kills("http://", "/200"), HasSubstr("not a kill list"));
  token = "a\r\nCookie: b";
  EXPECT_EQ(kills("http://", "/500"), "1 error: HALO_TOKEN has a control character\n");
  token = "";
  EXPECT_THAT(kills("http://", "/500"), StartsWith("1 error: set HALO_TOKEN"));
  session = "abc";
  EXPECT_EQ(kills("http://", "/500/"),
            "1 error: the server answered 500: halo_session=abc (the change is in force)\n");
}

}  // namespace
}  // namespace plane
