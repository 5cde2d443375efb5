// These tests check what `halo` does for teams.

#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "api/http/router.h"
#include "api/http/transport.h"
#include "tests/control_plane/service_tokens/fixture.h"
#include "tests/support/token_key.h"

namespace plane::team_command_cases {
namespace {

using testing::AllOf;
using testing::ContainsRegex;
using testing::StartsWith;

constexpr char kConfig[] = R"(
server:
  jwt: {configs: [{issuer_url: 'https://issuer.example', jwk_cert_file: '%s', any_audience: true}]}
  tenant:
    enabled: true
    claims_enabled: true
    system_header: X-System
    dimensions: [{header: X-Team, key: team, required: true}, {header: X-Stage, key: stage}]
entities:
  - {kind: Database, plural: databases, required_adapters: [dns]}
  - {kind: Backup, plural: backups, parent_kind: Database, on_parent_delete: cascade}
  - {kind: Note, plural: notes, references: [{ref_type: source, target_kind: Note}]}
)";

constexpr char kTeams[] = R"(  teams:
    - {groups: [pay], role: editor, tenant: {team: pay}}
    - {groups: [web], role: editor, tenant: {team: web}}
    - {groups: [guests], role: viewer, tenant: {team: web}}
selfService:)";

std::string Database(const char* name, const char* tenancy, int size = 1) {
  return absl::StrFormat("---\n{kind: Database, name: %s, tenancy: {%s}, spec: {size: %d}}\n", name,
                         tenancy, size);
}

std::string Backup(const std::string& owner, const char* tenancy) {
  return absl::StrFormat(
      "---\n{kind: Backup, name: b, owner_references: {%s}, tenancy: {%s}, spec: {}}\n", owner,
      tenancy);
}

std::string Note(const char* name, const std::string& fields = "") {
  return absl::StrFormat("---\n{kind: Note, name: %s, spec: {}, %s}\n", name, fields);
}

std::string AsMember(const std::vector<std::string>& groups) {
  return "unset HALO_TOKEN; export HALO_SESSION=" + SessionValue(kAlice, groups) + "; ";
}

class TeamCommandTest : public service_token_cases::TokenPlane {
 protected:
  void SetUp() override {
    Plane::SetUp();
    flags["config"] =
        Write("config.yaml", absl::StrFormat(kConfig, Write("keys", support::KeySetText({&key_}))));
    Replace("policy/halos.yaml", "selfService:", kTeams);
  }

  void StartWithTwoMains() {
    Start();
    ASSERT_EQ(Apply("", Database("main", "team: pay") + Database("main", "team: web")),
              "0 database/main created\ndatabase/main created\n");
  }

  // These two return the start of a script.
  std::string AsToken(const std::string& options) {
    return "HALO_TOKEN=" + Shell("halo tokens create bot " + options).substr(2, 89) + "; ";
  }
  std::string AsIssued() const {
    return "HALO_TOKEN=" +
           key_.Token(R"({"exp":4102444800,"iss":"https://issuer.example",)"
                      R"("email":"ci@example.com","team":["pay"]})") +
           "; ";
  }

  std::string Apply(const std::string& caller, const std::string& documents,
                    const std::string& options = "") {
    Write("in.yaml", documents);
    return Shell(caller + "halo apply -f in.yaml " + options);
  }
  Answer OfTeam(const char* team) {
    HttpHeaders headers = As(kCarol);
    headers.emplace_back("X-Team", team);
    return a().Get("/api/hyperfleet/v1/resources", headers);
  }

  const support::TokenKey key_ = support::TokenKey::Make("ES256", "k");
};
ON_STORES(TeamCommandTest, "Files");

TEST_P(TeamCommandTest, TokensAndWhoamiShowGrants) {
  Start();
  for (const std::string wrong :
       {"editor --tenant ''", "editor --tenant team=", "editor --kind ''", "editor --tenant '{}'",
        "adapter", "editor --adapter dns", "admin --tenant team=pay",
        "editor --tenant team=pay --tenant team=web"}) {
    EXPECT_THAT(Shell("halo tokens create x --role " + wrong), StartsWith("2 error")) << wrong;
  }
  EXPECT_THAT(Shell("halo tokens create x --role editor"), HasSubstr("editor in all tenants"));
  const std::string dns = AsToken("--role adapter --adapter dns --tenant team=pay --kind Database");
  EXPECT_THAT(Shell("halo tokens list"), HasSubstr("adapter dns (team=pay; Database)  active"));
  EXPECT_THAT(Shell(dns + "halo whoami"), HasSubstr("adapter dns (team=pay; Database)\n"));
  EXPECT_THAT(Shell(AsToken("--role flags") + "halo whoami -o json"),
              HasSubstr(R"("grants":[{"role":"flags"}])"));
  EXPECT_THAT(Shell(AsMember({"pay", "guests"}) + "halo whoami"),
              AllOf(HasSubstr("editor (team=pay)"), HasSubstr("viewer (team=web)")));
  for (const std::string wrong : {"--user ''", "--groups pay", "--policy-dir policy"}) {
    EXPECT_THAT(Shell("halo whoami " + wrong), StartsWith("2 error: --user")) << wrong;
  }
}

TEST_P(TeamCommandTest, AForeignTenancyIsRefusedBeforeAnyWrite) {
  StartWithTwoMains();
  const std::string own = Database("first", "team: pay");
  for (const std::string& caller :
       {AsToken("--role editor --tenant team=pay"), AsIssued(), AsMember({"pay", "guests"})}) {
    for (const char* name : {"main", "new"}) {
      EXPECT_THAT(Apply(caller, own + Database(name, "team: web", 2)),
                  AllOf(StartsWith("1 error: in.yaml:4"), HasSubstr("tenant team=web")));
    }
  }
  EXPECT_THAT(Shell(AsIssued() + "halo diff -f in.yaml"), StartsWith("2 error: in.yaml:4"));
  for (const char* named : {"--tenant X-Team=pay", "--tenant team=pay"}) {
    EXPECT_THAT(Apply("", own + Database("new", "team: web"), named), StartsWith("1 error"));
  }
  for (const char* wrong : {"taem: pay", "stage: test", "team: 'pay,stage=test'"}) {
    EXPECT_THAT(Apply("", own + Database("new", wrong)), StartsWith("1 error: in.yaml:4")) << wrong;
  }
  EXPECT_THAT(Shell("halo diff -f in.yaml"), HasSubstr("a text of letters"));
  EXPECT_THAT(Apply("", own + Backup("id: " + OfTeam("pay").At("/items/0/id"), "team: web")),
              HasSubstr("its owner is of the tenant team=pay"));
  EXPECT_EQ(OfTeam("pay").At("/total"), "1");
  EXPECT_EQ(OfTeam("web").At("/items/0/generation"), "1");
}

TEST_P(TeamCommandTest, ARefusedCommandWritesNothing) {
  Start();
  const std::string both = AsMember({"pay", "web"});
  const std::string guest = AsMember({"pay", "guests"});
  const std::string pay = "tenancy: {team: pay}, ";
  const std::string link = "references: {source: [{name: webs}]}";
  ASSERT_THAT(Apply(both, Note("mine", pay) + Note("webs", "tenancy: {team: web}")),
              StartsWith("0 "));
  const std::string first = Database("first", "team: pay");
  for (const auto& [caller, second, why] : std::vector<std::array<std::string, 3>>{
           {AsToken("--role editor --tenant team=pay --kind Database"), Note("new"), "grants"},
           {guest, Note("webs", "labels: {a: b}"), "in the tenant team=web"},
           {both, Note("new"), "several tenants"},
           {"", Note("new"), "--tenant KEY=VALUE"},
           {"", Note("new", pay + link), "its target note/webs"},
           {both, Note("mine", link), "its target note/webs"},
           {guest, Note("new", link), "its target note/webs"},
           {both, Backup("name: first", "team: pay, stage: test"), "its owner"},
           {both, Note("webs", "tenancy: "), "tenancy is blank"}}) {
    EXPECT_THAT(Apply(caller, first + second),
                AllOf(StartsWith("1 error: in.yaml:4"), HasSubstr(why)));
  }
  for (const char* flag : {"--tenant X-Team=web", "--tenant stgae=test"}) {
    EXPECT_THAT(Apply(AsIssued(), Note("new"), flag), HasSubstr("would be created in team=pay"));
  }
  EXPECT_THAT(Shell(guest + "halo delete note mine webs"), HasSubstr("nothing was deleted"));
  EXPECT_EQ(OfTeam("pay").At("/total"), "1");
  EXPECT_EQ(Apply("", Note("mine", link)), "0 note/mine configured\n");
  EXPECT_THAT(Apply(both, first + Backup("name: first", "")), StartsWith("0 "));
  EXPECT_EQ(OfTeam("pay").At("/total"), "3");
}

TEST_P(TeamCommandTest, AMemberOfTwoTeamsChoosesOne) {
  StartWithTwoMains();
  const std::string both = AsMember({"pay", "web"});
  EXPECT_EQ(Apply(both, Database("main", "team: pay", 2) + Backup("name: main", "team: web")),
            "0 database/main configured\nbackup/main/b created\n");
  EXPECT_EQ(OfTeam("pay").At("/items/0/spec/size"), "2");
  EXPECT_THAT(Apply(both, Database("new", "")), HasSubstr("--tenant KEY=VALUE"));
  EXPECT_EQ(Apply(both, Database("new", ""), "--tenant team=web"), "0 database/new created\n");
  EXPECT_EQ(OfTeam("web").At("/total"), "3");
  EXPECT_THAT(Shell(both + "script -qec '$PROGRAM delete database main --tenant team=pay' out"),
              HasSubstr("database/main (team=pay) is being deleted"));
  EXPECT_THAT(Shell(both + "halo delete database main"),
              AllOf(HasSubstr("is ambiguous"), HasSubstr("team pay"), HasSubstr("team web")));
  EXPECT_THAT(Shell(both + "halo get databases --tenant team=ops"), HasSubstr("no grant for"));
  EXPECT_THAT(Shell(both + "halo get databases --tenant team=pay,team=web"), StartsWith("2 "));
  for (const char* result : {"created", "unchanged"}) {
    EXPECT_THAT(Apply(AsIssued(), Database("new", ""), "--tenant stage=test"), HasSubstr(result));
  }
}

TEST_P(TeamCommandTest, PruneStaysInTheTenantsOfItsDocuments) {
  Start();
  const std::string label = "labels: {repo: a}, ";
  const std::string pay = label + "tenancy: {team: pay}";
  const std::string prune = "--prune -l repo=a";
  Apply("", Note("old", pay) + Note("old", label + "tenancy: {team: web}"));
  EXPECT_THAT(
      Apply("", Note("new", pay), prune),
      ContainsRegex("^0 note/new created\nnote/old .team=pay. pruned\nwarning: .* names team=web"));
  EXPECT_THAT(Apply(AsIssued(), Note("newer", label), prune),
              ContainsRegex("note/new .team=pay. pruned\n.*--actor 'ci@example.com'"));
  Apply("", Note("webs", label + "tenancy: {team: web}"));
  EXPECT_THAT(Apply("", Note("newer", pay) + Note("webs", label), prune), HasSubstr("alone"));
  EXPECT_THAT(Apply("", Note("webs", label), prune), HasSubstr("names team=web"));
  EXPECT_THAT(Apply("", Note("newer", pay) + Note("webs", "tenancy: {team: web}"), prune),
              HasSubstr("names team=web"));
  EXPECT_EQ(OfTeam("web").At("/total"), "2");
}

TEST_P(TeamCommandTest, ANameOfAHeaderStaysAHeader) {
  Replace("config.yaml", "claims_enabled: true", "claims_enabled: false");
  Replace("config.yaml", "{header: X-Stage, key: stage}",
          "{header: Zone, key: stage}, {header: X-Zone, key: zone}");
  Start();
  EXPECT_THAT(Apply("", Database("main", ""), "--tenant team=pay,zone=a"), StartsWith("0 "));
  EXPECT_EQ(OfTeam("pay").At("/items/0/tenancy"), R"({"stage":"a","team":"pay"})");
  EXPECT_THAT(Shell("halo get database main --tenant x-team=pay"), StartsWith("0 "));
}

TEST_P(TeamCommandTest, AServerWithoutTenantsTakesAnExportWithThem) {
  Write("config.yaml", "entities: [{kind: Database, plural: databases}]");
  Start();
  EXPECT_EQ(Apply("", Database("main", "team: pay")), "0 database/main created\n");
  EXPECT_EQ(Apply("", Database("main", "team: pay")), "0 database/main unchanged\n");
}

TEST_P(TeamCommandTest, ATenancyDoesNotMeanAResourceFromBeforeTenants) {
  Replace("config.yaml", "enabled: true\n    claims_enabled: true", "enabled: false");
  Start();
  ASSERT_EQ(Apply("", Note("old", "tenancy: ")), "0 note/old created\n");
  Replace("config.yaml", "enabled: false", "enabled: true\n    claims_enabled: true");
  Start();
  const std::string of_pay = Note("old", "tenancy: {team: pay}");
  EXPECT_THAT(Shell("halo delete -f " + Write("in.yaml", of_pay)), HasSubstr("there is no note"));
  EXPECT_EQ(Apply("", of_pay), "0 note/old created\n");
}

TEST_P(TeamCommandTest, ConfinedRolesUseTheirCommands) {
  StartWithTwoMains();
  const std::string editor = AsToken("--role editor --tenant team=pay --kind Database");
  EXPECT_THAT(Shell(editor + "halo delete database main --force --reason r"),
              HasSubstr("nothing was deleted"));
  EXPECT_EQ(Apply(editor, Database("main", "team: pay", 2)), "0 database/main configured\n");
  for (const std::string role : {"viewer", "adapter --adapter dns"}) {
    EXPECT_THAT(Shell(AsToken("--tenant team=pay --role " + role) + R"(set -e
        halo get; halo get database main; halo diff -f in.yaml; halo history database main
        halo restore databases; halo wait database main --for Reconciled=False --timeout 0)"),
                AllOf(StartsWith("0 "), Not(HasSubstr("web"))));
  }
  EXPECT_THAT(Shell(editor + R"(set -e
      halo revert database main -y; halo delete database main; halo restore database main -y
      halo undo --actor alice@example.com --since 1 --dry-run)"),
              ContainsRegex("^0 .*main reverted.*main restored"));

  const std::string child = AsToken("--role editor --tenant team=pay --kind Backup");
  const std::string owner = OfTeam("pay").At("/items/0/id");
  EXPECT_THAT(Apply(child, Backup("name: main", "")), HasSubstr("give its whole id"));
  EXPECT_THAT(Apply(child, Backup("id: " + owner, "")), StartsWith("0 "));
  EXPECT_THAT(Shell(child + "set -e; b=" + owner + R"(/b
      halo get backup $b -o json | halo apply -f -; halo delete backup $b
      halo history backup $b; halo restore backup $b -y)"),
              ContainsRegex("^0 .*b unchanged.*b deleted.*b restored"));
}

TEST_P(TeamCommandTest, AnIssuersTokenLogsInAndUndoesInItsTenant) {
  StartWithTwoMains();
  EXPECT_THAT(Shell(AsIssued() + R"(set -e; token=$HALO_TOKEN; unset HALO_TOKEN
      echo $token | halo login $HALO_SERVER --with-token; halo whoami
      halo undo --actor alice@example.com --since 1 --reason r --yes)"),
              AllOf(StartsWith("0 "), HasSubstr("client (team=pay)"),
                    HasSubstr("1 resource was taken back")));
  EXPECT_EQ(OfTeam("web").At("/items/0/generation"), "1");
}

TEST_P(TeamCommandTest, TheDoctorNamesWhatIsWrongWithTeams) {
  EXPECT_THAT(Shell("unset HALO_SERVER; halo doctor --policy-dir policy --config config.yaml"),
              HasSubstr("identity.teams fits"));
  Replace("policy/halos.yaml", "{team: pay}", "{taem: pay}, kinds: [Backup, Databse]");
  Replace("policy/halos.yaml", "tenant: {team: web}", "tennant: {team: web}");
  Start();
  EXPECT_THAT(Shell("halo doctor"), HasSubstr("identity.teams[1]: unknown field"));
  EXPECT_THAT(Shell("halo doctor --policy-dir policy"),
              AllOf(ContainsRegex("no dimension .?taem"), HasSubstr("no kind Databse"),
                    Not(HasSubstr("no kind Backup"))));
  const std::string without_server =
      "unset HALO_SERVER; halo doctor --policy-dir policy --config config.yaml ";
  const std::string with_store = without_server + api::JoinTexts(store->flags(), " ");
  EXPECT_THAT(Shell(without_server), AllOf(HasSubstr("was not read"), Not(HasSubstr("no kind"))));
  EXPECT_THAT(Shell(with_store), HasSubstr("no kind Databse"));
  Shell("echo '{kind: Databse, plural: databses}' | halo kinds apply -f -");
  EXPECT_THAT(Shell(with_store), Not(ContainsRegex("no kind|was not read")));
}

TEST_P(TeamCommandTest, TheDoctorNamesTheTenantOfARenamedTeam) {
  Replace("policy/halos.yaml", "  teams:\n",
          "  teams:\n    - {groups: [platform], role: editor}\n");
  StartWithTwoMains();
  EXPECT_THAT(Shell("halo doctor"), Not(HasSubstr("no team covers")));
  Replace("policy/halos.yaml", "{team: pay}", "{team: payments}");
  EXPECT_THAT(Shell("halo doctor"),
              ContainsRegex("warn +teams +no team covers these tenants of resources: team=pay\n"));
}

// The mock is a server behind a gateway that names the team `pay` and drops the client's headers.
TEST_P(TeamCommandTest, AGatewayThatDropsTheTenantWidensNothing) {
  api::Router router;
  const auto serve = [&router](api::Method method, const char* path, const std::string& body) {
    router.Handle(method, path, [body](const api::RequestPtr&, api::Responder responder) {
      responder.Answer(api::JsonResponse(200, body));
    });
  };
  using enum api::Method;
  const std::string of_pay = R"({"id":"1","name":"main","tenancy":{"team":"pay"}})";
  serve(kGet, "/api/hyperfleet/v1/openapi",
        R"({"components":{"parameters":{"DryRun":{}}},
            "paths":{"/api/hyperfleet/v1/databases":{"post":{"tags":["Database"]}}}})");
  serve(kGet, "/api/hyperfleet/v1/databases", R"({"items":[)" + of_pay + "]}");
  serve(kGet, "/api/hyperfleet/v1/resources", R"({"items":[)" + of_pay + "]}");
  // The dry run keeps the stage, so only the answer to the real create shows that it was lost.
  const std::string of_stage = R"({"tenancy":{"team":"pay","stage":"a"}})";
  router.Handle(
      kPost, "/api/hyperfleet/v1/databases",
      [&](const api::RequestPtr& request, api::Responder responder) {
        responder.Answer(api::JsonResponse(200, request->Query("dryRun") ? of_stage : of_pay));
      });
  api::Transport transport{api::TransportOptions()};
  const std::string via =
      "HALO_SERVER=http://" + Must(transport.Listen("127.0.0.1:0", router)) + "; ";
  transport.Start();
  EXPECT_THAT(Shell(via + "halo get databases --tenant team=web"), HasSubstr("ignored --tenant"));
  EXPECT_THAT(Apply(via, Database("new", "team: web")), HasSubstr("would not create it"));
  EXPECT_THAT(Apply(via, Database("new", "team: pay, stage: a")), HasSubstr("it in team=pay;"));
  transport.Stop();
}

}  // namespace
}  // namespace plane::team_command_cases
