// What any user gets: the console's files, `me`, `catalog` and `whoami`.

#include <filesystem>

#include "api/common/text_file.h"
#include "tests/control_plane/console_api/fixture.h"

namespace plane {
namespace {

class SelfServiceCasesTest : public ConsolePlane {};
ON_BOTH_STORES(SelfServiceCasesTest);
class SelfServiceTest : public ConsolePlane {};
ON_STORES(SelfServiceTest, "Files");

TEST_P(SelfServiceCasesTest, P08OnlyReadersSeeTheAssignmentOfOthers) {
  Start();
  const std::string path = "/api/v1/whoami?groups=platform&user=";
  EXPECT_EQ(a().Get(path + kCarol, Session(kAlice)).Said(), "403 read permission required");
  EXPECT_EQ(a().Get(path + kCarol, Session(kAlice, {"viewers"})).At("/ring"), "team");
  const Answer own = a().Get(path + "Alice@Example.com", Session(kAlice));
  EXPECT_EQ(own.At("/ring") + own.At("/groups"), "ga[]");
  EXPECT_EQ(a().Get(path, Session(kAlice)).status, 400);
}

TEST_P(SelfServiceCasesTest, P09AnswersHaveTheSecurityHeadersAndAnAuditedId) {
  Start();
  const std::pair<std::string, int> rows[] = {{"/", 200},
                                              {"/api/v1/me", 200},
                                              {"/nothing", 404},
                                              {"/api/v1/me", 401},
                                              {"/api/v1/fleet", 403}};
  Answer answer;
  for (const auto& [path, status] : rows) {
    answer = a().Get(path, status == 401 ? HttpHeaders() : Session(kAlice));
    EXPECT_EQ(answer.status, status);
    EXPECT_EQ(answer.Header("content-security-policy"),
              "default-src 'self'; img-src 'self' data:; style-src 'self' 'unsafe-inline'; "
              "frame-ancestors 'none'; base-uri 'none'; form-action 'self'");
    EXPECT_EQ(answer.Header("x-content-type-options"), "nosniff");
    EXPECT_EQ(answer.Header("x-frame-options"), "DENY");
    EXPECT_EQ(answer.Header("referrer-policy"), "no-referrer");
    EXPECT_NE(answer.Header("x-request-id"), "");
    EXPECT_EQ(answer.Header("cache-control") == "no-store", path.starts_with("/api/"));
  }
  answer = a().Post("/api/v1/users/bob/revoke-sessions");
  EXPECT_EQ(a().Get("/api/v1/audit?action=session.revoke").At("/entries/0/requestId"),
            answer.Header("x-request-id"));
}

TEST_P(SelfServiceCasesTest, P20AnOperatorSeesOwnRolesAndNoLauncherSetup) {
  Start();
  const HttpHeaders session = Session(kAlice, {"operators"});
  const Answer me = a().Get("/api/v1/me", session);
  EXPECT_EQ(me.At("/features/killSwitch") + me.At("/features/policy"), "truetrue");
  EXPECT_EQ(me.At("/features/proposals"), "false");
  EXPECT_EQ(
      me.At(""),
      R"({"admin":false,"features":)" + me.At("/features") +
          R"(,"grants":[{"role":"operator"}],)"
          R"("groups":["operators"],"id":"alice@example.com","launchers":["laptop"],)"
          R"("launchersNeedSetup":true,)"
          R"("optInRings":[],"org":"acme","permissions":["read","operate"],"profile":{)"
          R"("defaultModel":"default","harnessDefault":{"claude-code":"default"},)"
          R"("harnessModels":{"claude-code":["default"]},"harnesses":{"claude-code":"2.1.0"},)"
          R"("mcpServers":[],"models":["default"],"name":"base"},)"
          R"("requestable":["ring-opt-in","model","mcp-server","harness"],"ring":"ga",)"
          R"("roles":["operator"],"selfService":true,"variants":[{"control":true,)"
          R"("experiment":"opus-canary","status":"running","variant":"control"}]})");
  EXPECT_EQ(a().Get("/api/v1/capabilities", session).At(""),
            R"({"killSwitch":true,"permissions":["read","operate"],"roles":["operator"]})");
  const Answer admin = a().Get("/api/v1/me");
  EXPECT_EQ(admin.At("/roles"), R"(["admin"])");
  EXPECT_EQ(admin.At("/launcherSetup"), R"([{"launcher":"coder","missing":"coderURL"}])");
}

TEST_P(SelfServiceTest, AHarnessIsOfferedOnlyWhatAnOrchestratorServesToIt) {
  Replace("policy/policy.yaml", "{version: 2.1.0}",
          "{version: 2.1.0}, codex: {version: 1.0.0}, grok-build: {version: 1.0.0}");
  Replace("policy/policy.yaml", "kind: anthropic}}",
          "kind: orchestrator, serves: [anthropic-messages]}}\n"
          "protocols: {grok-build: anthropic-messages}");
  Start();
  EXPECT_EQ(a().Get("/api/v1/policy").At("/issues"), "[]");
  EXPECT_EQ(a().Get("/api/v1/me", Session(kAlice)).At("/profile/harnessModels"),
            R"({"claude-code":["default"],"codex":[],"grok-build":["default"]})");
  Replace("policy/policy.yaml", ", serves: [anthropic-messages]", "");
  EXPECT_EQ(a().Get("/api/v1/me", Session(kAlice)).At("/profile/harnessModels/codex"),
            R"(["default"])");
}

TEST_P(SelfServiceTest, TheCatalogHasWhatTheProfileAndTheUnitLack) {
  Replace("policy/policy.yaml", "percent: 5}", "percent: 5, optIn: true}");
  Replace("policy/policy.yaml", "{version: 2.1.0}", "{version: 2.1.0}, codex: {version: 1.0.0}");
  Replace("policy/policy.yaml", ", allowed: [default]", "");
  Replace("policy/halos.yaml", ", harness]", "]");
  Write("policy/units/pay/unit.yaml",
        "{apiVersion: halos.dev/v1, kind: Unit, name: pay, owners: ['@acme/pay'], members: "
        "{groups: [pay]}, overlay: {models: {allowed: [default]}, mcp: {denied: [wiki]}}}");
  Start();
  EXPECT_EQ(a().Get("/api/v1/catalog", Session(kAlice)).At("/items"),
            R"([{"desc":"https://wiki.example.com","item":"wiki","kind":"mcp-server"},)"
            R"({"item":"canary","kind":"ring-opt-in"}])");
  EXPECT_EQ(a().Get("/api/v1/me", Session(kAlice)).At("/profile/harnessModels"),
            R"({"claude-code":["default","large"],"codex":[]})");
  const HttpHeaders in_unit = Session(kCarol, {"pay"});
  EXPECT_EQ(Each(a().Get("/api/v1/catalog", in_unit), "/items", "/item"), "large");
  EXPECT_EQ(a().Get("/api/v1/me", in_unit).At("/profile/models"), R"(["default"])");

  Replace("policy/halos.yaml", "mcp-server]", "harness]");
  const Answer tools = a().Get("/api/v1/catalog");
  EXPECT_EQ(Each(tools, "/harnesses", "/version"), "2.1.0 1.0.0");
  EXPECT_THAT(tools.At("/items"), HasSubstr("gemini-cli"));
  EXPECT_THAT(tools.At("/items"), Not(HasSubstr("codex")));
  Replace("policy/halos.yaml", "enabled: true", "enabled: false");
  const Answer off = a().Get("/api/v1/catalog");
  EXPECT_EQ(off.At("/items") + off.At("/launchers"), "[][]");
}

TEST_P(SelfServiceTest, TheConsoleWorksWithoutAPolicyDirectory) {
  Write("policy/halos.yaml", "{");
  Start();
  EXPECT_EQ(a().Get("/api/v1/me").Said(), "503 policy not loaded");
  flags = {{"dev-insecure-user", "dev"}};
  portal.clear();
  Start();
  const Answer me = a().Get("/api/v1/me", {});
  EXPECT_EQ(me.At("/ring") + me.At("/variants") + me.At("/devInsecure"), "[]true");
  EXPECT_EQ(me.At("/features/killSwitch") + me.At("/features/resources"), "truetrue");
  EXPECT_EQ(me.At("/features/policy") + me.At("/features/proposals"), "falsefalse");
  EXPECT_EQ(a().Get("/api/v1/catalog").Said(), "503 policy not loaded");
  for (const std::string path :
       {"summary", "search?q=a", "reach", "kinds", "pending-resources", "users", "users/a"}) {
    EXPECT_EQ(a().Get("/api/v1/" + path).Said(), "200") << path;
    EXPECT_EQ(a().Get("/api/v1/" + path, {}).Said(), "403 read permission required") << path;
  }
}

TEST_P(SelfServiceTest, EachFileIsServedAsItIsAndRevalidated) {
  Start();
  const std::string root = HALO_SOURCE_ROOT "/api/console/web";
  const std::map<std::string, std::string> types = {{".html", "text/html"},
                                                    {".js", "text/javascript"},
                                                    {".css", "text/css"},
                                                    {".svg", "image/svg"}};
  std::string tag = "\"other\"";
  for (const auto& file : std::filesystem::recursive_directory_iterator(root)) {
    const std::string name = file.path().string().substr(root.size());
    const std::string path = name == "/index.html" ? "/" : "/console" + name;
    const Answer answer = a().Get(path, {{"If-None-Match", tag}});
    if (!types.contains(file.path().extension())) {
      EXPECT_EQ(answer.status, 404) << path;
      continue;
    }
    tag = answer.Header("etag");
    EXPECT_EQ(answer.body, Must(api::ReadTextFile(root + name)));
    EXPECT_THAT(answer.Header("content-type"), HasSubstr(types.at(file.path().extension())));
    EXPECT_EQ(a().Get(path, {{"If-None-Match", "\"old\", " + tag}}).status, 304);
    EXPECT_EQ(a().Get(path, {{"Accept-Encoding", "gzip"}}).Header("content-encoding"),
              answer.body.size() < 1024 ? "" : "gzip");
  }
  EXPECT_EQ(a().Get("/console/../meson.build").status, 404);
}

}  // namespace
}  // namespace plane
