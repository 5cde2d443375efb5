// These tests check what grants allow a token or a team's member to do.

#include <absl/strings/str_format.h>

#include "api/access/authorization.h"
#include "api/control/service_tokens/token.h"
#include "api/resources/undo_quota.h"
#include "tests/api/http/raw_client.h"
#include "tests/control_plane/service_tokens/fixture.h"
#include "tests/support/token_key.h"

namespace plane::team_cases {
namespace {

using service_token_cases::kTokens;
using testing::AllOf;

constexpr char kDatabases[] = "/api/hyperfleet/v1/databases";
constexpr char kEverything[] = "/api/hyperfleet/v1/resources";
constexpr char kOfPay[] = R"(,"tenant":{"team":"pay"})";
constexpr char kInPay[] = R"(,"tenancy":{"team":"pay"})";
constexpr char kInWeb[] = R"(,"tenancy":{"team":"web"})";
constexpr char kLastChunk[] = "\r\n0\r\n\r\n";

constexpr char kConfig[] = R"(
server:
  jwt: {configs: [{issuer_url: 'https://issuer.example', jwk_cert_file: '%s', any_audience: true}]}
  tenant:
    enabled: true
    claims_enabled: true
    system_header: X-System
    dimensions: [{header: X-Team, key: team, required: true}, {header: X-Stage, key: stage}]
entities:
  - kind: Database
    plural: databases
    required_adapters: [provisioner]
    references: [{ref_type: source, target_kind: Database}]
  - {kind: Backup, plural: backups, parent_kind: Database, on_parent_delete: cascade}
)";

constexpr char kTeams[] = R"(  teams:
    - {groups: [pay], role: editor, tenant: {team: pay}}
    - {groups: [web], role: editor, tenant: {team: web}}
    - {groups: [web-guests], role: viewer, tenant: {team: web}}
selfService:)";

HttpHeaders With(HttpHeaders headers, const char* name, const char* value) {
  headers.emplace_back(name, value);
  return headers;
}

std::string SourceIs(const std::string& href) {
  return absl::StrFormat(R"("references":{"source":[{"kind":"Database","id":"%s"}]})",
                         href.substr(href.rfind('/') + 1));
}

// Each team begins with a database called `main`.
class GrantsTest : public service_token_cases::TokenPlane {
 protected:
  void SetUp() override {
    Plane::SetUp();
    flags["config"] =
        Write("config.yaml", absl::StrFormat(kConfig, Write("keys", support::KeySetText({&key_}))));
    Replace("policy/halos.yaml", "selfService:", kTeams);
    StartTwo();
    pay_ = Create(admin_, "main", kInPay).At("/href");
    web_ = Create(admin_, "main", kInWeb).At("/href");
  }

  HttpHeaders Token(const std::string& role, const std::string& more = "") {
    return Bearer(Order("bot", role, more).At("/token"));
  }
  HttpHeaders Claiming(const std::string& claims) const {
    return Bearer(
        key_.Token(R"({"exp":4102444800,"iss":"https://issuer.example","email":"ci@example.com",)" +
                   claims + "}"));
  }
  Answer Create(const HttpHeaders& caller, const std::string& name, const std::string& more = "") {
    return a().Post(kDatabases,
                    absl::StrFormat(R"({"kind":"Database","spec":{},"name":"%s"%s})", name, more),
                    caller);
  }
  Answer BackUp(const HttpHeaders& caller, const std::string& owner, const std::string& more = "") {
    return a().Post(owner + "/backups", R"({"kind":"Backup","spec":{},"name":"b")" + more + "}",
                    caller);
  }
  int Patch(const HttpHeaders& caller, const std::string& href,
            const std::string& members = R"("spec":{"size":2})") {
    return a().Call({"PATCH", href, "{" + members + "}", caller}).status;
  }
  int Report(const HttpHeaders& caller, const std::string& href, const std::string& adapter) {
    const std::string body = R"({"observed_generation":1,"conditions":[
        {"type":"Available","status":"True"},{"type":"Applied","status":"True"},
        {"type":"Health","status":"True"}],"adapter":")" +
                             adapter + "\"}";
    return a().Call({"PUT", href + "/statuses", body, caller}).status;
  }
  Answer Undo(const HttpHeaders& caller, const std::string& actor) {
    return a().Post("/api/v1/undo", R"({"since":1,"reason":"r","actor":")" + actor + "\"}", caller);
  }
  std::string Total(const HttpHeaders& caller) { return b().Get(kEverything, caller).At("/total"); }
  support::RawClient Listen(const char* path, const HttpHeaders& caller) {
    support::RawClient client(b().server->url().substr(std::string_view("http://").size()));
    client.Request("GET", path, caller[0].first + ": " + caller[0].second + "\r\n");
    EXPECT_EQ(client.Read().status, 200) << path;
    return client;
  }

  const support::TokenKey key_ = support::TokenKey::Make("ES256", "k");
  const HttpHeaders admin_ = As(kCarol);
  std::string pay_;
  std::string web_;
};
ON_STORES(GrantsTest, "Files");
class GrantsOnReplicasTest : public GrantsTest {};
ON_STORES(GrantsOnReplicasTest, "Postgres");

TEST_P(GrantsTest, ARetryAfterAChangeOfGrantsWritesNothing) {
  const auto patch = [this](const std::vector<std::string>& groups) {
    return a().Call({"PATCH", pay_, R"({"spec":{"size":1}})",
                     With(Session(kAlice, groups), "Idempotency-Key", "once")});
  };
  EXPECT_EQ(patch({"pay"}).status, 200);
  EXPECT_EQ(a().Call({"PATCH", pay_, R"({"spec":{"size":2}})", admin_}).status, 200);
  EXPECT_EQ(patch({"pay"}).Header("idempotent-replayed"), "true");
  for (const char* other : {"web", "admins"}) {
    EXPECT_EQ(patch({"pay", other}).status, 409) << other;
  }
  EXPECT_EQ(a().Get(pay_).At("/spec/size"), "2");
}

TEST_P(GrantsTest, AnEditorActsOnlyInItsTenant) {
  const HttpHeaders editor = Token("editor", kOfPay);
  EXPECT_EQ(Patch(editor, pay_), 200);
  EXPECT_EQ(a().Get("/api/v1/audit?action=resource.patch").At("/entries/0/details/tenant"),
            "team=pay");
  EXPECT_EQ(Patch(editor, web_), 404);
  EXPECT_EQ(Create(editor, "other", kInWeb).status, 403);
  EXPECT_EQ(Create(editor, "other", R"(,"tenancy":{"taem":"pay"})").status, 400);
  EXPECT_EQ(a().Get(kDatabases, With(editor, "X-Team", "web")).status, 403);
  EXPECT_EQ(a().Get(kDatabases, With(editor, api::kTenantHeader, "team=web")).status, 403);
  EXPECT_EQ(a().Get(kDatabases, With(editor, api::kTenantHeader, "")).status, 400);
  EXPECT_EQ(Total(With(editor, "X-System", "true")), "1");
  EXPECT_EQ(Create(With(editor, "X-Stage", "test"), "main").At("/tenancy"),
            R"({"stage":"test","team":"pay"})");
  EXPECT_EQ(Total(editor), "2");
  EXPECT_EQ(Total(With(editor, api::kTenantHeader, "stage=test")), "1");
  EXPECT_EQ(Create(admin_, "other", R"(,"tenancy":{"stage":"test"})").status, 403);
  EXPECT_EQ(Total(admin_), "3");
}

TEST_P(GrantsTest, AConfinedViewerGetsNothingOfTheControlPlane) {
  const HttpHeaders viewer = Token("viewer", kOfPay);
  EXPECT_EQ(a().Get("/api/v1/devices", viewer).Said(),
            "403 the caller's grants do not allow this: viewer (team=pay)");
  const Answer me = a().Get("/api/v1/me", viewer);
  EXPECT_EQ(me.At("/grants"), R"([{"role":"viewer","tenant":{"team":"pay"}}])");
  EXPECT_EQ(me.At("/org") + me.At("/roles") + me.At("/permissions"), "[][]");
  Enroll();
  EXPECT_EQ(a().Get("/api/v1/search?q=alice", viewer).At("/results"), "[]");
  EXPECT_EQ(a().Get("/api/v1/tenants", viewer).At("/tenants"),
            R"([{"storedBytes":1026,"tenancy":{"team":"pay"},"total":1}])");

  const HttpHeaders application = Token("flags");
  const auto evaluate = [this](const HttpHeaders& caller) {
    return a().Post("/ofrep/v1/evaluate/flags", R"({"context":{"targetingKey":"u"}})", caller);
  };
  EXPECT_EQ(evaluate(viewer).status, 403);
  EXPECT_EQ(evaluate(application).status, 200);
  EXPECT_EQ(a().Get(pay_, application).status, 403);
  const auto check = [this](const HttpHeaders& caller) {
    return a().Get("/api/v1/gateway/check", With(caller, "X-Halo-Gateway-Token", kGatewayToken));
  };
  EXPECT_EQ(check(application).status, 401);
  EXPECT_EQ(check(Token("viewer")).status, 200);
}

TEST_P(GrantsTest, AMemberOfTwoTeamsNamesOneAndCannotTieThemTogether) {
  const HttpHeaders both = Session(kAlice, {"pay", "web"});
  EXPECT_EQ(Total(both), "2");
  EXPECT_THAT(Create(both, "new").At("/detail"), HasSubstr("several tenants (team=pay; team=web)"));
  EXPECT_EQ(Create(both, "new", kInWeb).At("/tenancy/team"), "web");
  EXPECT_EQ(Create(With(both, "X-Team", "pay"), "new").At("/tenancy/team"), "pay");
  EXPECT_EQ(BackUp(both, web_, kInPay).status, 404);
  EXPECT_EQ(Create(both, "copy", kInPay + ("," + SourceIs(web_))).status, 400);
  EXPECT_EQ(Patch(both, pay_, SourceIs(web_)), 400);
  EXPECT_EQ(Patch(both, pay_, SourceIs(Create(both, "source", kInPay).At("/href"))), 200);
}

TEST_P(GrantsTest, AnEditorOfOneTeamChangesNothingThatSheOnlyViews) {
  const std::string gone = Create(admin_, "gone", kInWeb).At("/href");
  a().Call({"DELETE", gone, "", admin_});
  for (const char* viewers : {"web-guests", "viewers"}) {
    const HttpHeaders member = Session(kAlice, {"pay", viewers});
    EXPECT_EQ(a().Get(web_, member).status, 200);
    EXPECT_EQ(Patch(member, web_), 403);
    EXPECT_EQ(a().Call({"DELETE", web_, "", member}).status, 403);
    EXPECT_EQ(a().Post(web_ + "/revert", R"({"generation":1})", member).status, 403);
    EXPECT_EQ(a().Post(gone + "/restore", "", member).status, 403);
    EXPECT_EQ(Create(member, viewers, kInWeb).status, 403);
    EXPECT_EQ(Create(member, viewers).At("/tenancy/team"), "pay");
    EXPECT_EQ(Undo(member, kCarol).At("/conflicts/0/why"), "the caller may only read it");
  }
  EXPECT_EQ(a().Get(pay_).At("/deleted_by"), kAlice);
  EXPECT_EQ(a().Get(web_).At("/generation"), "1");
}

TEST_P(GrantsTest, AGrantForAChildKindUsesTheOwnersPathWithoutReadingIt) {
  const HttpHeaders editor = Token("editor", kOfPay + std::string(R"(,"kinds":["Backup"])"));
  EXPECT_EQ(Patch(editor, BackUp(editor, pay_).At("/href")), 200);
  EXPECT_EQ(a().Get(pay_ + "/backups", editor).At("/total"), "1");
  EXPECT_EQ(Total(editor), "1");
  EXPECT_EQ(a().Get(kDatabases, editor).At("/total"), "0");
  EXPECT_EQ(a().Get("/api/v1/kinds", editor).Count("/kinds"), 1);
  EXPECT_EQ(a().Get(pay_, editor).status, 404);
  EXPECT_EQ(BackUp(editor, web_).status, 404);
  EXPECT_EQ(Create(editor, "other").status, 403);
}

TEST_P(GrantsTest, OnlyItsAdapterTheSystemOrAnAdminGivesAVerifiedReport) {
  const HttpHeaders team = Claiming(R"("team":"pay")");
  const HttpHeaders dns = Token("adapter", R"(,"adapter":"dns")");
  for (const HttpHeaders& caller : {team, dns, Token("editor")}) {
    EXPECT_EQ(Report(caller, pay_, "provisioner"), 403);
    EXPECT_EQ(Report(With(caller, "X-System", "true"), pay_, "provisioner"), 403);
  }
  EXPECT_EQ(Report(team, web_, "provisioner"), 404);
  EXPECT_EQ(a().Get(pay_ + "/statuses").At("/total"), "0");
  EXPECT_EQ(Report(team, BackUp(team, pay_).At("/href"), "any"), 403);
  for (const HttpHeaders& caller : {Token("adapter", R"(,"adapter":"provisioner")"),
                                    Claiming(R"("hf_system":"true")"), admin_}) {
    EXPECT_EQ(Report(caller, pay_, "provisioner"), 201);
  }
}

TEST_P(GrantsTest, AnIssuersTokenListsItsTenantsAndUndoesWithinThem) {
  EXPECT_EQ(Total(Claiming(R"("team":["pay","web"])")), "2");
  EXPECT_EQ(Create(Claiming(R"("team":["pay","web"])"), "new", kInWeb).At("/tenancy/team"), "web");
  for (const char* claims : {R"("team":["pay","web"],"stage":["a","b"])",
                             R"("team":"pay","stage":[])", R"("team":["pay",""])"}) {
    EXPECT_EQ(a().Get(kDatabases, Claiming(claims)).status, 403) << claims;
  }
  const HttpHeaders team = Claiming(R"("team":["pay"])");
  EXPECT_EQ(a().Get("/api/v1/me", team).At("/grants/0/tenant/team"), "pay");
  EXPECT_EQ(Undo(team, kCarol).Count("/changes"), 1);
  EXPECT_EQ(a().Get(web_).At("/generation"), "1");
}

TEST_P(GrantsTest, AnOpenResourceApiOpensNoUndo) {
  flags["config"] =
      Write("config.yaml", "server: {jwt: {enabled: false}, tenant: {enabled: false}}");
  Start();
  EXPECT_EQ(Total({}), "2");
  EXPECT_EQ(Undo({}, kCarol).status, 401);
  EXPECT_THAT(Order("bot", "viewer", kOfPay).Said(), HasSubstr("400 this server has no tenants"));
}

TEST_P(GrantsTest, ADimensionsHeaderMayBeCalledXHaloTenant) {
  flags["config"] = Write("config.yaml", R"(
server:
  jwt: {enabled: false}
  tenant:
    enabled: true
    system_header: X-System
    dimensions: [{header: x-halo-tenant, key: team, required: true}]
)");
  Start();
  EXPECT_EQ(Total({{api::kTenantHeader, "pay"}}), "1");
  EXPECT_EQ(a().Get(kEverything, {{api::kTenantHeader, "team=pay"}}).status, 403);
  EXPECT_EQ(Total(With(admin_, api::kTenantHeader, "pay")), "1");
  EXPECT_EQ(Total(With(Token("admin"), api::kTenantHeader, "team=pay")), "1");
}

TEST_P(GrantsTest, AnOperatorsDimensionHeadersOverruleTheBody) {
  constexpr char kOfSource[] = R"(,"tenancy":{"team":"web","stage":"test"})";
  const HttpHeaders gateway = With(admin_, "X-Team", "pay");
  EXPECT_EQ(Create(gateway, "copy", kOfSource).At("/tenancy"), R"({"team":"pay"})");
  EXPECT_EQ(Create(gateway, "near", R"(,"tenancy":{"team":"pay","stage":"test"})").At("/tenancy"),
            R"({"team":"pay"})");
  EXPECT_EQ(Create(admin_, "named", kOfSource).At("/tenancy/stage"), "test");
  for (const HttpHeaders& caller :
       {With(admin_, api::kTenantHeader, "team=pay"), With(Token("admin"), "X-Team", "pay"),
        With(Session(kAlice, {"pay", "web"}), "X-Team", "pay")}) {
    EXPECT_EQ(Create(caller, "other", kOfSource).status, 403);
  }
}

TEST_P(GrantsTest, AFaultyGrantMakesNoToken) {
  for (const auto& [role, more] : HttpHeaders{{"viewer", R"(,"tenant":{})"},
                                              {"viewer", R"(,"tenant":null)"},
                                              {"viewer", R"(,"tenant":"pay")"},
                                              {"viewer", R"(,"tenant":{"team":""})"},
                                              {"viewer", R"(,"tenant":{"taem":"pay"})"},
                                              {"viewer", R"(,"kinds":[])"},
                                              {"viewer", R"(,"kinds":["Databse"])"},
                                              {"editor", R"(,"adapter":"dns")"},
                                              {"adapter", ""},
                                              {"admin", kOfPay},
                                              {"flags", kOfPay},
                                              {"client", ""},
                                              {"system", ""}}) {
    EXPECT_EQ(Order("bot", role, more).status, 400) << role << more;
  }
  EXPECT_EQ(a().Get(kTokens).Count("/tokens"), 0);
}

TEST_P(GrantsOnReplicasTest, AGrantThatIsTakenAwayEndsItsWatches) {
  const HttpHeaders token = Token("viewer", kOfPay);
  const HttpHeaders member = Session(kAlice, {"pay", "web"});
  support::RawClient of_token = Listen("/api/v1/watch", token);
  support::RawClient of_member = Listen("/api/v1/watch", member);
  support::RawClient of_other = Listen("/api/v1/watch", Session(kAlice, {"web"}));
  Revoke(token[0].second.substr(7));
  EXPECT_EQ(b().Get(pay_, token).status, 401);
  Replace("policy/halos.yaml", "tenant: {team: pay}", "tennant: {team: pay}");
  ASSERT_EQ(b().Get(pay_, member).status, 404);
  Create(admin_, "later", kInPay);
  Create(admin_, "last", kInWeb);
  for (support::RawClient* watch : {&of_token, &of_member}) {
    EXPECT_THAT(watch->ReadPast(kLastChunk),
                AllOf(HasSubstr("event: expired"), Not(HasSubstr("later"))));
  }
  EXPECT_THAT(of_other.ReadPast(R"("last")"), HasSubstr(R"("last")"));
}

TEST_P(GrantsTest, AMembersConsoleHearsOnlyOfHerResources) {
  support::RawClient changes = Listen("/api/v1/changes", Session(kAlice, {"pay"}));
  Patch(admin_, web_);
  Enroll();
  const std::string heard = changes.ReadPast("me/devices");
  ASSERT_THAT(heard + changes.ReadPast("}"), Not(HasSubstr("resources")));
  Patch(admin_, pay_);
  EXPECT_THAT(changes.ReadPast("resources"), HasSubstr("resources"));
}

TEST(UndoQuotaTest, OneTeamLeavesPlacesForAnother) {
  const auto call_of = [](const char* team) {
    api::Call call{std::make_shared<api::Request>(api::RequestParts()), {}};
    call.caller.grants = {{"editor", {{"team", team}}}};
    return call;
  };
  api::UndoQuota quota;
  std::vector<api::Call> waiting;
  for (int i = 0; i < api::UndoQuota::kMaxWaiting; ++i) {
    ASSERT_TRUE(quota.Enter(waiting.emplace_back(call_of("pay"))));
  }
  EXPECT_FALSE(quota.Enter(call_of("pay")));
  EXPECT_TRUE(quota.Enter(call_of("web")));
  quota.Leave(waiting.front());
  EXPECT_TRUE(quota.Enter(call_of("pay")));
  EXPECT_TRUE(quota.Enter(call_of("pay"))) << "a request that has ended must free its place";
}

TEST(StoredGrantTest, AConfinedTokenHasNoRoleForOlderReleases) {
  api::ServiceToken token;
  token.name = "bot";
  token.expires_at = {1};
  token.grant = {"viewer", {{"team", "pay"}}};
  token.is_grant_known = true;
  EXPECT_EQ(token.Record().at("role"), "");
  std::string body = token.Encode();
  EXPECT_EQ(api::ServiceToken::Decode("id", body).grant, token.grant);
  EXPECT_EQ(api::ServiceToken::Decode("id", body).FaultAt({}).text, nullptr);
  const auto faulty = api::ServiceToken::Decode("id", R"({"owner":7,)" + body.substr(1));
  EXPECT_NE(api::ServiceToken::Decode("id", faulty.Encode()).FaultAt({}).text, nullptr);
  body.insert(body.find("tenant"), "later_");
  EXPECT_NE(api::ServiceToken::Decode("id", body).FaultAt({}).text, nullptr);
}

}  // namespace
}  // namespace plane::team_cases
